-- Runs after the snapshot, in one transaction. The row in done ends the recording.
CREATE FUNCTION repeat_rows(t regclass) RETURNS void LANGUAGE plpgsql AS $$ BEGIN
  EXECUTE format('INSERT INTO %s SELECT (z #= hstore(''id'', (id + 10)::text)).* FROM %1$s z', t);
END $$;
SELECT repeat_rows(unnest('{numbers,times,texts,arrays,defaults,required}'::regclass[]));

UPDATE numbers SET i4 = 1 WHERE id = 1;
UPDATE numbers SET id = 20 WHERE id = 2;
DELETE FROM numbers WHERE id = 1;
DELETE FROM defaults WHERE id = 1;
DELETE FROM required WHERE id = 1;

INSERT INTO toasted SELECT 1, 0, x, x::bytea, to_jsonb(x), ARRAY[x], array_fill(1, '{520}'),
  array_fill(1, '{260}'), array_fill(md5('')::uuid, '{130}'), hstore('k', x)
  FROM repeat('x', 2100) x;
UPDATE toasted SET n = 1;

INSERT INTO full_identity VALUES (1, 'b', 0, repeat('x', 2100));
UPDATE full_identity SET n = 1;
UPDATE full_identity SET a = 2, t = 'short';
DELETE FROM full_identity;

UPDATE keyless SET a = 2;
DELETE FROM keyless;
TRUNCATE keyless;

UPDATE indexed SET b = 'y';
DELETE FROM indexed;

INSERT INTO "Odd name-é" VALUES (1);
SELECT pg_logical_emit_message(true, 'audit', 'hello');
INSERT INTO done VALUES (1);
