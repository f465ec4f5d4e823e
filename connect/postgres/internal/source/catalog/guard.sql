-- The guard keeps the publications that Odradek's PostgreSQL source created from making UPDATE and
-- DELETE fail. A statement that leaves a table without a replica identity also removes the table
-- from them, and the statement that restores the identity adds it again.
--
-- Install it as a superuser:  psql --single-transaction --file guard.sql DATABASE
-- Remove it:                  DROP SCHEMA odradek_guard CASCADE
--
-- Only an event trigger runs during a migration, so nothing else can do this. The alternatives:
--   - REPLICA IDENTITY FULL logs whole old rows, and updates fail under any column list.
--   - A publication of inserts only never sends the updates and deletes of that time.
--   - A second unique index outlives the key, and rejects rows that the migration meant to allow.
--   - A table's own trigger is too late: the update fails before even a statement trigger runs.
--   - A rule makes INSERT ... ON CONFLICT fail, and a view on the key makes the migration fail.
--
-- The guard turns its own errors into warnings, and waits 500 ms for a lock. It never removes a
-- table with a row filter or a column list. If it cannot act, updates and deletes fail until a
-- running connector's next survey, or until the table has REPLICA IDENTITY FULL.
--
-- The functions run with their owner's privileges. Their calls of each other have the exact
-- argument types, so that a role with CREATE on the schema cannot supply a better match.

CREATE SCHEMA odradek_guard;
COMMENT ON SCHEMA odradek_guard IS
  'Keeps the publications of the Odradek PostgreSQL source from blocking UPDATE and DELETE';

-- Returns the tables that store a table's rows. A safe one can be published, provided that stored
-- generated columns are published if it needs them. The rules are those of Publication.Hazard.
CREATE FUNCTION odradek_guard.leaves(root regclass)
RETURNS TABLE (leaf regclass, safe bool, needs_generated bool) LANGUAGE sql STABLE AS $$
  WITH RECURSIVE tree(id) AS (
    SELECT root::oid UNION ALL SELECT inhrelid FROM tree JOIN pg_inherits ON inhparent = id
    WHERE (SELECT relispartition FROM pg_class WHERE oid = inhrelid))
  SELECT c.oid::regclass,
    (relreplident = 'f' OR indexrelid IS NOT NULL) AND generated <> 'v', generated = 's'
  FROM pg_class c
    LEFT JOIN pg_index ON indrelid = c.oid AND indisvalid AND indimmediate
      AND CASE relreplident WHEN 'd' THEN indisprimary WHEN 'i' THEN indisreplident END,
    LATERAL (SELECT coalesce(max(attgenerated::text), '') AS generated FROM pg_attribute
      WHERE attrelid = c.oid AND NOT attisdropped
        AND current_setting('server_version_num')::int >= 180000
        AND (relreplident = 'f' OR attnum = ANY ((indkey::int2[])[:indnkeyatts - 1]))) a
  WHERE c.oid = ANY (ARRAY(TABLE tree)) AND relkind = 'r' AND relpersistence = 'p'
$$;

-- Returns the same text twice only within one transaction that changed no row of the table between
-- the calls. The file number reveals TRUNCATE.
CREATE FUNCTION odradek_guard.stamp(root regclass) RETURNS text LANGUAGE sql AS $$
  SELECT concat_ws('/', pg_current_xact_id(), sum(pg_relation_filenode(leaf)::int8),
    sum(pg_stat_get_xact_tuples_inserted(leaf) + pg_stat_get_xact_tuples_updated(leaf)
      + pg_stat_get_xact_tuples_deleted(leaf)))
  FROM odradek_guard.leaves(root) HAVING current_setting('track_counts')::bool
$$;

-- Replaces the line about a table in a publication's comment, and deletes those of dropped tables.
-- It must follow ALTER PUBLICATION, which locks the publication.
CREATE FUNCTION odradek_guard.note(publication oid, subject regclass, note text)
RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE format('COMMENT ON PUBLICATION %I IS %L',
    (SELECT pubname FROM pg_publication WHERE oid = publication),
    (SELECT concat_ws(E'\n', string_agg(line, E'\n' ORDER BY n),
        'Odradek: table ' || subject::oid || ' ' || note)
      FROM string_to_table(obj_description(publication, 'pg_publication'), E'\n')
          WITH ORDINALITY lines(line, n),
        CAST(substring(line, '^Odradek: table ([0-9]+) ') AS oid) id
      WHERE id IS NULL OR id <> subject AND EXISTS (SELECT FROM pg_class WHERE oid = id)));
END $$;

-- Removes a table from a publication, or adds one that it has removed, as its identity requires.
CREATE FUNCTION odradek_guard.repair(publication oid, subject regclass)
RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  p record;
  entry oid := (SELECT oid FROM pg_publication_rel
    WHERE prpubid = publication AND prrelid = subject);
  removal text[] := regexp_match(obj_description(publication, 'pg_publication'),
    'Odradek: table ' || subject::oid || ' left entry ([0-9]+) at ([0-9/]*)');
  sibling regclass;
BEGIN
  SELECT * INTO p FROM pg_publication WHERE oid = publication;
  IF EXISTS (SELECT FROM odradek_guard.leaves(subject) WHERE NOT safe) THEN
    -- The table would return without its row filter or column list, which version 14 lacks.
    PERFORM FROM pg_publication_rel r
    WHERE oid = entry AND coalesce(to_jsonb(r) ->> 'prqual', to_jsonb(r) ->> 'prattrs') IS NULL;
    IF NOT FOUND THEN RETURN; END IF;
    EXECUTE format('ALTER PUBLICATION %I DROP TABLE ONLY %s', p.pubname, subject);
    FOR sibling IN SELECT leaf FROM odradek_guard.leaves(subject) WHERE safe AND NOT p.pubviaroot
      AND leaf NOT IN (SELECT prrelid FROM pg_publication_rel WHERE prpubid = publication)
    LOOP
      PERFORM odradek_guard.publish(publication, sibling, entry);
    END LOOP;
    PERFORM odradek_guard.note(publication, subject,
      format('left entry %s at %s', entry, odradek_guard.stamp(subject)));
    RAISE WARNING 'publication % omits the changes of % until it has a usable replica identity',
      p.pubname, subject;
  ELSIF entry IS NULL THEN
    -- The publication's owner can write the comment, which therefore grants no access to a table.
    PERFORM odradek_guard.publish(publication, subject,
      CASE WHEN removal[2] = odradek_guard.stamp(subject) THEN removal[1]::oid END)
    FROM pg_class
    WHERE oid = subject AND removal IS NOT NULL AND pg_has_role(p.pubowner, relowner, 'USAGE');
  ELSIF to_jsonb(p) ->> 'pubgencols' = 'n'
    AND EXISTS (SELECT FROM odradek_guard.leaves(subject) WHERE needs_generated)
  THEN
    EXECUTE format('ALTER PUBLICATION %I SET (publish_generated_columns = stored)', p.pubname);
  END IF;
EXCEPTION WHEN OTHERS THEN
  RAISE WARNING 'odradek_guard could not update the publication of %: %', subject, SQLERRM;
END $$;

-- Adds a table to a publication. If no change was omitted, former is its previous row in
-- pg_publication_rel.
CREATE FUNCTION odradek_guard.publish(publication oid, subject regclass, former oid)
RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE format('ALTER PUBLICATION %I ADD TABLE ONLY %s',
    (SELECT pubname FROM pg_publication WHERE oid = publication), subject);
  PERFORM odradek_guard.note(publication, subject, 'moved from entry ' || former || ' to ' || oid)
  FROM pg_publication_rel WHERE prpubid = publication AND prrelid = subject;
END $$;

-- Repairs the tables that a statement can have changed. Every error becomes a warning, and the lock
-- timeout is below the default deadlock_timeout.
CREATE FUNCTION odradek_guard.after_ddl() RETURNS event_trigger LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET lock_timeout = '500ms' SET jit = off AS $$
DECLARE
  changed oid[];
BEGIN
  IF TG_TAG LIKE 'DROP %' THEN -- which does not name the tables that lose an index or a column
    changed := ARRAY(SELECT oid FROM pg_class c
      WHERE relkind = 'r' AND relreplident IN ('d', 'i') AND NOT EXISTS (
        SELECT FROM pg_index WHERE indrelid = c.oid
          AND CASE relreplident WHEN 'd' THEN indisprimary ELSE indisreplident END));
  ELSE
    changed := ARRAY(WITH RECURSIVE tree(id) AS (
      SELECT CASE classid WHEN 'pg_class'::regclass THEN objid
        ELSE (SELECT prrelid FROM pg_publication_rel WHERE oid = objid) END
      FROM pg_event_trigger_ddl_commands() WHERE schema_name IS DISTINCT FROM 'pg_temp'
      UNION SELECT inhrelid FROM tree JOIN pg_inherits ON inhparent = id) TABLE tree);
  END IF;
  IF changed = '{}' THEN RETURN; END IF;
  PERFORM FROM pg_namespace
  WHERE nspname = 'odradek_guard' AND pg_has_role(nspowner, current_user, 'USAGE');
  IF NOT FOUND THEN -- the schema's owner could replace the other functions
    RAISE 'the schema odradek_guard must belong to %', current_user;
  END IF;
  PERFORM odradek_guard.repair(p.oid, id::regclass)
  FROM pg_publication p, obj_description(p.oid, 'pg_publication') comment,
    (SELECT unnest(changed) UNION SELECT pg_partition_ancestors(unnest(changed))::oid) tables(id)
  WHERE starts_with(comment, 'Created by the Odradek PostgreSQL source')
    AND (pubupdate OR pubdelete) AND (strpos(comment, 'table ' || id || ' left') > 0
      OR EXISTS (SELECT FROM pg_publication_rel WHERE prpubid = p.oid AND prrelid = id));
EXCEPTION WHEN OTHERS THEN
  RAISE WARNING 'odradek_guard could not check the publications: %', SQLERRM;
END $$;

CREATE EVENT TRIGGER odradek_guard ON ddl_command_end
  WHEN TAG IN ('ALTER TABLE', 'CREATE TABLE', 'ALTER PUBLICATION', 'DROP INDEX', 'DROP TYPE',
    'DROP DOMAIN', 'DROP COLLATION', 'DROP EXTENSION', 'DROP FUNCTION', 'DROP SCHEMA')
  EXECUTE FUNCTION odradek_guard.after_ddl();
-- Migration tools set session_replication_role to skip the checks of foreign keys.
ALTER EVENT TRIGGER odradek_guard ENABLE ALWAYS;
