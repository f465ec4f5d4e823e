-- This part of the guard publishes a new table before its first row: in the statement that creates
-- it, or that gives it a replica identity. The publication's comment has each connector's lists.
-- The publication's owner can write that comment, which therefore grants no access to a table.
--
-- A migration can still add such a table itself, or make it unlogged while it is empty. The
-- publication stays locked until that transaction ends, so a concurrent migration is not covered.
--
-- Creating a table takes a few milliseconds longer.
--
-- Install it after guard.sql, and in the same way.

-- Reports whether a table has ever had a row, like Written in the package catalog.
CREATE FUNCTION odradek_guard.written(subject regclass) RETURNS bool LANGUAGE plpgsql AS $$
BEGIN
  RETURN EXISTS (SELECT FROM odradek_guard.leaves(subject)
    WHERE pg_relation_size(leaf) > 0 OR pg_stat_get_tuples_inserted(leaf) > 0);
END $$;

-- Adds a table if a connector with a slot captures it, and every such connector allows that. The
-- other rules are those of choosePublishable in publication_safety.go.
CREATE FUNCTION odradek_guard.publish_new(publication oid, subject regclass)
RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  title name := (SELECT pubname FROM pg_publication WHERE oid = publication);
  notes text := obj_description(publication, 'pg_publication');
  remark text;
BEGIN
  PERFORM FROM pg_publication p, pg_class c JOIN pg_namespace n ON n.oid = relnamespace,
    pg_replication_slots, split_part(notes, 'Odradek: slot ' || slot_name || ' captures ', 2) rest,
    CAST(nullif(split_part(rest, E'\n', 1), '') AS jsonb) lists,
    concat(nspname, '.', relname) qualified
  WHERE p.oid = publication AND c.oid = subject AND pg_has_role(pubowner, relowner, 'USAGE')
    AND lists IS NOT NULL AND strpos(notes, 'table ' || c.oid || ' left') = 0
    AND (nspname ~* (lists ->> 'schema.include')) IS NOT FALSE
    AND (nspname ~* (lists ->> 'schema.exclude')) IS NOT TRUE
    AND (qualified ~* (lists ->> 'table.include')) IS NOT FALSE
    AND (qualified ~* (lists ->> 'table.exclude')) IS NOT TRUE
    AND (relkind = 'r' OR EXISTS (SELECT FROM pg_index
      WHERE indrelid = c.oid AND indisprimary AND indisvalid AND indimmediate))
  HAVING bool_and((qualified ~* (lists ->> 'table.allow')) IS NOT FALSE);
  IF NOT FOUND THEN RETURN; END IF;
  PERFORM FROM odradek_guard.leaves(subject) WHERE NOT safe OR needs_generated;
  IF FOUND OR odradek_guard.written(subject) THEN RETURN; END IF;

  EXECUTE format('ALTER PUBLICATION %I ADD TABLE ONLY %s', title, subject);
  notes := obj_description(publication, 'pg_publication'); -- now under the lock
  SELECT 'was empty at entry ' || oid INTO STRICT remark
  FROM pg_publication_rel WHERE prpubid = publication AND prrelid = subject;
  -- The function note checks every line, which is too slow to repeat for every table.
  IF cardinality(string_to_array(notes, E'\n')) % 50 = 0 THEN
    PERFORM odradek_guard.note(publication, subject, remark);
  ELSE
    EXECUTE format('COMMENT ON PUBLICATION %I IS %L',
      title, format(E'%s\nOdradek: table %s %s', notes, subject::oid, remark));
  END IF;
END $$;

-- Returns the words of a text, each between spaces.
CREATE FUNCTION odradek_guard.words(source text) RETURNS text LANGUAGE sql IMMUTABLE AS $$
  SELECT regexp_replace(' ' || lower(source) || ' ', '\W+', ' ', 'g')
$$;

-- ADD TABLE and SET UNLOGGED fail for a table that publish_new has added, so this removes it for the
-- duration of such a command. A trigger has only the command's text at that point. A wrong match
-- loses nothing, because reinstate follows before any row can change.
-- It reports whether it removed any.
CREATE FUNCTION odradek_guard.withdraw(publication oid, command text, unlogs bool)
RETURNS bool LANGUAGE plpgsql AS $$
DECLARE
  notes text := obj_description(publication, 'pg_publication') || E'\n';
  words text := odradek_guard.words(command);
  t record;
  removed bool := false;
BEGIN
  FOR t IN SELECT pubname, prrelid::regclass AS subject,
      strpos(notes, 'was empty at entry ' || r.oid || E'\n') > 0 AS complete,
      strpos(notes, ' to ' || r.oid || E'\n') > 0 AS moved
    FROM pg_publication p JOIN pg_publication_rel r ON prpubid = p.oid
      JOIN pg_class c ON c.oid = prrelid
    WHERE p.oid = publication AND pg_has_role(pubowner, relowner, 'USAGE')
      AND strpos(words, odradek_guard.words(relname::text COLLATE "default")) > 0
      AND (unlogs OR strpos(words, odradek_guard.words(pubname::text COLLATE "default")) > 0)
  LOOP
    CONTINUE WHEN NOT t.complete AND NOT t.moved;
    BEGIN
      CONTINUE WHEN (unlogs OR t.moved) AND odradek_guard.written(t.subject);
      EXECUTE format('ALTER PUBLICATION %I DROP TABLE ONLY %s', t.pubname, t.subject);
      PERFORM odradek_guard.note(publication, t.subject, 'is withdrawn'::text);
      removed := true;
    EXCEPTION WHEN lock_not_available THEN -- the command may mean another table
      NULL;
    END;
  END LOOP;
  RETURN removed;
END $$;

-- Adds the withdrawn tables again, unless the command has added them or made them unlogged.
CREATE FUNCTION odradek_guard.reinstate(publication oid) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  notes text := obj_description(publication, 'pg_publication');
  subject regclass;
  remark text;
BEGIN
  IF strpos(notes, 'is withdrawn') = 0 THEN RETURN; END IF;
  FOR subject IN SELECT line[1]::oid FROM regexp_matches(notes, '([0-9]+) is withdrawn', 'g') line
  LOOP
    PERFORM odradek_guard.publish(publication, subject, NULL::oid) FROM pg_publication p, pg_class c
    WHERE p.oid = publication AND c.oid = subject AND relpersistence = 'p'
      AND pg_has_role(pubowner, relowner, 'USAGE')
      AND NOT EXISTS (SELECT FROM pg_publication_rel WHERE prpubid = p.oid AND prrelid = c.oid);
    remark := CASE WHEN FOUND THEN 'was empty at entry ' ELSE 'was empty at explicit entry ' END;
    PERFORM odradek_guard.note(publication, subject, remark ||
      (SELECT oid FROM pg_publication_rel WHERE prpubid = publication AND prrelid = subject));
  END LOOP;
END $$;

-- The lock timeout is short, because a migration can wait that long for each of its tables. The
-- catalog's statistics lack those tables, so the planner would choose to scan it.
CREATE FUNCTION odradek_guard.around_ddl() RETURNS event_trigger LANGUAGE plpgsql
SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET lock_timeout = '100ms' SET jit = off
SET enable_seqscan = off SET plan_cache_mode = force_generic_plan AS $$
DECLARE
  unlogs bool := TG_TAG = 'ALTER TABLE';
  stack text;
  commands text[];
  publication oid;
BEGIN
  GET DIAGNOSTICS stack = PG_CONTEXT; -- which has the text of a command in a function
  IF stack LIKE '%odradek_guard.%odradek_guard.%' THEN RETURN; END IF; -- the guard's own command
  IF TG_EVENT = 'ddl_command_start' THEN
    PERFORM FROM pg_event_trigger WHERE evtname = 'odradek_guard_new_tables' AND evtenabled = 'A';
    IF NOT FOUND THEN RETURN; END IF; -- nothing would reinstate the tables
    SELECT array_agg(part) INTO commands
    FROM string_to_table(lower(concat(stack, ';', current_query())), ';') part
    WHERE part LIKE CASE WHEN unlogs THEN '%set%unlogged%' ELSE '%publication%add%' END;
    IF commands IS NULL THEN RETURN; END IF;
  END IF;
  PERFORM FROM pg_namespace
  WHERE nspname = 'odradek_guard' AND pg_has_role(nspowner, current_user, 'USAGE');
  IF NOT FOUND THEN -- the schema's owner could replace the other functions
    RAISE 'the schema odradek_guard must belong to %', current_user;
  END IF;
  FOR publication IN SELECT oid FROM pg_publication WHERE NOT puballtables AND starts_with(
    obj_description(oid, 'pg_publication'), 'Created by the Odradek PostgreSQL source')
  LOOP
    IF TG_EVENT = 'ddl_command_start' THEN
      -- A script's finished commands match no longer, so the current one is among the first that do.
      PERFORM FROM unnest(commands) command
      WHERE odradek_guard.withdraw(publication, command, unlogs) LIMIT 4;
      CONTINUE;
    END IF;
    PERFORM odradek_guard.reinstate(publication);
    BEGIN -- an error must not undo reinstate
      PERFORM odradek_guard.publish_new(publication, c.oid::regclass) FROM pg_class c
      WHERE c.oid = ANY (ARRAY(
          SELECT objid FROM pg_event_trigger_ddl_commands() WHERE classid = 'pg_class'::regclass))
        AND relkind IN ('r', 'p') AND relpersistence = 'p' AND NOT relispartition AND NOT EXISTS (
          SELECT FROM pg_publication_rel WHERE prpubid = publication AND prrelid = c.oid);
    EXCEPTION WHEN OTHERS THEN
      RAISE WARNING 'odradek_guard could not publish a new table: %', SQLERRM;
    END;
  END LOOP;
EXCEPTION WHEN OTHERS THEN
  RAISE WARNING 'odradek_guard could not check for new tables: %', SQLERRM;
END $$;

CREATE EVENT TRIGGER odradek_guard_new_tables ON ddl_command_end
  WHEN TAG IN ('ALTER TABLE', 'ALTER PUBLICATION', 'CREATE TABLE', 'CREATE SCHEMA')
  EXECUTE FUNCTION odradek_guard.around_ddl();
CREATE EVENT TRIGGER odradek_guard_withdrawal ON ddl_command_start
  WHEN TAG IN ('ALTER TABLE', 'ALTER PUBLICATION') EXECUTE FUNCTION odradek_guard.around_ddl();
ALTER EVENT TRIGGER odradek_guard_new_tables ENABLE ALWAYS;
ALTER EVENT TRIGGER odradek_guard_withdrawal ENABLE ALWAYS;
