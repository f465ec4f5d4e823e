package main

// previewsHelp is the text of `odradek help previews`. Package safety implements the convention,
// and package impact the previews and the objections.
const previewsHelp = `A command that deletes data, overwrites state or takes access away first
validates its arguments. It then prints a preview on stderr, which shows what would be lost, skipped
or repeated. --dry-run stops there, and --yes continues without asking.

A command asks if it runs in the foreground, and stdin, stdout or stderr is a terminal. Declining
exits with status 1. Time at the prompt does not count towards --timeout. If the preview no longer
holds when you answer, the command fails and changes nothing. Records that arrive meanwhile are not
trimmed, skipped or redriven. "topics delete" deletes them, unless it showed the topic as empty.

A command that cannot ask proceeds, except that these changes then need --yes:

  - Changing a feature level, or an unclean election.
  - Removing a voter, or adding one if the quorum will tolerate no failure.
  - Cancelling a reassignment. Starting one that lowers a replication factor, replaces another
    reassignment or uses a broker that is down.
  - Purging a topic's objects, or taking over another cluster's store.
  - A restore, repair or recovery that loses records or omits ACLs.

--force allows what is almost always a mistake. It does not imply --yes, nor the reverse. You need
it for these changes:

  - Creating, deleting, growing, trimming or configuring one of the brokers' internal topics, such
    as __consumer_offsets. Routine settings, such as min.insync.replicas or segment.bytes, are
    exempt.
  - Growing or trimming the state topic of a registry, connector or stream application, or changing
    its retention, cleanup.policy or max.message.bytes. Deleting a registry's topics.
  - Producing to an internal topic, or creating a queue on one. Brokers reject records for their
    coordinators' topics even then.
  - Deleting the records before a time more than 2 days ahead. To empty a topic, pass
    --before latest instead.
  - A retention.ms that looks like days or seconds, such as 7 or 604800.
  - A name in an ACL or a quota that looks like a list or a pattern.

A preview needs no further ACLs, and omits the groups and sizes that you may not describe. Its
record counts include transaction markers and compacted records. With more than 250 groups, only a
dry run or a prompt looks for the affected ones. A dry run does not check every permission, nor
whether a connector's plugin accepts an offset. A missing permission on one of several topics or
groups stops a whole deletion or reset, except in "streams reset", which you can repeat.

These commands never ask:

  bench                          deletes its own odradek-bench-* topics and quota
  reassignments throttle, wait   change or remove the replication throttle
  cluster healing pause, resume  replace a maintenance pause
  serve --lost-voters            discards the metadata that only the lost voters had`
