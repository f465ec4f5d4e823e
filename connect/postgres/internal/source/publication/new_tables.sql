-- This part of the guard publishes a new table before its first row: in the statement that creates
-- it, or that gives it a replica identity. The publication's comment has each connector's lists.
--
-- Install it after guard.sql, and in the same way.

-- Adds a table if the lists of a connector with a slot select it. The rules are those of choose in
-- safety.go. The publication's owner can write the comment, which therefore grants no access.
CREATE FUNCTION odradek_guard.publish_new(publication oid, subject regclass)
RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  PERFORM FROM pg_publication p, pg_class c JOIN pg_namespace n ON n.oid = relnamespace,
    obj_description(publication, 'pg_publication') comment,
    regexp_matches(comment, '^Odradek: slot (\w+) captures (.*)$', 'gn') line,
    CAST(line[2] AS jsonb) lists, concat(nspname, '.', relname) qualified
  WHERE p.oid = publication AND c.oid = subject AND pg_has_role(pubowner, relowner, 'USAGE')
    AND strpos(comment, 'table ' || c.oid || ' left') = 0
    AND EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = line[1])
    AND (nspname ~* (lists ->> 'schema.include')) IS NOT FALSE
    AND (nspname ~* (lists ->> 'schema.exclude')) IS NOT TRUE
    AND (qualified ~* (lists ->> 'table.include')) IS NOT FALSE
    AND (qualified ~* (lists ->> 'table.exclude')) IS NOT TRUE
    AND (relkind = 'r' OR EXISTS (SELECT FROM pg_index
      WHERE indrelid = c.oid AND indisprimary AND indisvalid AND indimmediate));
  IF NOT FOUND THEN RETURN; END IF;
  PERFORM FROM odradek_guard.leaves(subject)
  WHERE NOT safe OR needs_generated
    OR pg_relation_size(leaf) > 0 OR pg_stat_get_tuples_inserted(leaf) > 0;
  IF FOUND THEN RETURN; END IF;
  PERFORM odradek_guard.publish(publication, subject, NULL::oid);
  PERFORM odradek_guard.note(publication, subject, 'was empty at entry ' || oid)
  FROM pg_publication_rel WHERE prpubid = publication AND prrelid = subject;
END $$;

CREATE FUNCTION odradek_guard.after_creation() RETURNS event_trigger LANGUAGE plpgsql
SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET lock_timeout = '500ms' SET jit = off AS $$
BEGIN
  PERFORM FROM pg_namespace
  WHERE nspname = 'odradek_guard' AND pg_has_role(nspowner, current_user, 'USAGE');
  IF NOT FOUND THEN -- the schema's owner could replace the other functions
    RAISE 'the schema odradek_guard must belong to %', current_user;
  END IF;
  PERFORM odradek_guard.publish_new(p.oid, c.oid::regclass)
  FROM pg_publication p, pg_class c
  WHERE c.oid = ANY (ARRAY(
      SELECT objid FROM pg_event_trigger_ddl_commands() WHERE classid = 'pg_class'::regclass))
    AND relkind IN ('r', 'p') AND relpersistence = 'p' AND NOT relispartition AND NOT puballtables
    AND starts_with(obj_description(p.oid, 'pg_publication'),
      'Created by the Odradek PostgreSQL source')
    AND NOT EXISTS (SELECT FROM pg_publication_rel WHERE prpubid = p.oid AND prrelid = c.oid);
EXCEPTION WHEN OTHERS THEN
  RAISE WARNING 'odradek_guard could not publish a new table: %', SQLERRM;
END $$;

CREATE EVENT TRIGGER odradek_guard_new_tables ON ddl_command_end
  WHEN TAG IN ('ALTER TABLE', 'CREATE TABLE', 'CREATE SCHEMA')
  EXECUTE FUNCTION odradek_guard.after_creation();
ALTER EVENT TRIGGER odradek_guard_new_tables ENABLE ALWAYS;
