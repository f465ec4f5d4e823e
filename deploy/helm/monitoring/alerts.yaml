# Prometheus alert rules. Use one scrape job per cluster, with a name that starts with "odradek".
# Connectors need a job of their own, named "connect" or "connect-NAME".
# The delays outlast a normal restart. Unit tests: deploy/testdata/alerts_test.yaml.
groups:
  - name: odradek
    rules:
      - alert: OdradekNodeDown
        expr: up{job=~"odradek.*"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot be scraped."
          description: Check that the process is running, and read its log.

      - alert: OdradekNoTargets
        expr: absent(up{job=~"odradek.*"})
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Prometheus has no Odradek targets."
          description: Check that the nodes exist and that the job name starts with odradek.

      - alert: OdradekNodeNotReady
        expr: odradek_ready{job=~"odradek.*"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is running but not ready."
          description: Its /readyz endpoint returns the reason.

      - alert: OdradekNodeRestarting
        expr: changes(process_start_time_seconds{job=~"odradek.*"}[30m]) > 3
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps restarting."
          description: Read its log, and check for out-of-memory kills.

      - alert: OdradekBrokerFenced
        expr: |-
          max by (job) (kafka_controller_kafkacontroller_fencedbrokercount{job=~"odradek.*"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has a fenced broker."
          description: Find it with `odradek cluster health`, and start or remove it.

      - alert: OdradekNoActiveController
        expr: |-
          sum by (job) (kafka_controller_kafkacontroller_activecontrollercount{job=~"odradek.*"}) == 0
          or max by (job) (up{job=~"odradek.*"}) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} has no active controller."
          description: Start a majority of the voters, and check the network between them.

      - alert: OdradekQuorumUnstable
        expr: |-
          max by (job) (changes(kafka_server_raftmetrics_current_epoch{job=~"odradek.*"}[15m])) > 8
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has frequent controller elections."
          description: Check the voters for CPU throttling, slow disks and packet loss.

      - alert: OdradekOfflinePartitions
        expr: |-
          max by (job) (kafka_controller_kafkacontroller_offlinepartitionscount{job=~"odradek.*"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} has partitions without a leader."
          description: Start their replicas, or see `odradek cluster recover --help`.

      - alert: OdradekUnderMinISR
        expr: |-
          sum by (job) (kafka_server_replicamanager_underminisrpartitioncount{job=~"odradek.*"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} has partitions that reject acks=all writes."
          description: Find the missing replicas with `odradek cluster health`.

      - alert: OdradekUnderReplicated
        expr: |-
          sum by (job) (kafka_server_replicamanager_underreplicatedpartitions{job=~"odradek.*"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has under-replicated partitions."
          description: Find the lagging broker with `odradek cluster health`. Restart no others.

      - alert: OdradekHealingBlocked
        expr: |-
          max by (job, kind) (
            odradek_healing_obstacles{job=~"odradek.*",kind!~"mass_failure|mixed_versions"}
          ) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} cannot heal itself because of {{ $labels.kind }}."
          description: Run `odradek cluster healing` for the partitions and the remedy.

      - alert: OdradekMassFailure
        expr: |-
          max by (job) (odradek_healing_obstacles{job=~"odradek.*",kind="mass_failure"}) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} has so many brokers down that healing is paused."
          description: Check the network. If they are lost, raise cluster.healing.max.failed.percent.

      - alert: OdradekHealingAwaitsUpgrade
        expr: |-
          max by (job) (odradek_healing_obstacles{job=~"odradek.*",kind="mixed_versions"}) > 0
        for: 24h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has had mixed versions for a day, and does not heal itself."
          description: Upgrade or remove the nodes that run Apache Kafka or an earlier release.

      - alert: OdradekHealingMovesCancelled
        expr: |-
          sum by (job) (increase(
            odradek_healing_moves_total{job=~"odradek.*",outcome="cancelled"}[30m]
          )) > 0
        for: 60m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} keeps cancelling its own reassignments."
          description: Run `odradek cluster healing` for the causes.

      - alert: OdradekUncleanElection
        expr: |-
          sum by (job) (increase(
            kafka_controller_controllerstats_uncleanleaderelections_total{job=~"odradek.*"}[15m]
          )) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} had an unclean leader election."
          description: Acknowledged records may be lost. Read the active controller's log.

      - alert: OdradekLogDirectoryOffline
        expr: kafka_log_logmanager_offlinelogdirectorycount{job=~"odradek.*"} > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has an offline log directory."
          description: Repair or replace the disk, and restart the node.

      - alert: OdradekReplicasOffline
        expr: kafka_server_replicamanager_offlinereplicacount{job=~"odradek.*"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has offline replicas."
          description: Look for storage errors in its log.

      - alert: OdradekDiskFull
        expr: odradek_disk_full{job=~"odradek.*"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has a full disk and rejects writes."
          description: Enlarge the volume, lower retention or delete topics.

      - alert: OdradekDiskSpaceLow
        expr: |-
          odradek_disk_free_bytes{job=~"odradek.*"}
          / odradek_disk_total_bytes{job=~"odradek.*"} < 0.15
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has less than 15 percent free disk space."
          description: Enlarge the volume, lower retention or delete topics.

      - alert: OdradekDiskSlow
        expr: |-
          rate(odradek_journal_commit_time_ms_total{job=~"odradek.*"}[5m])
          / rate(odradek_journal_commits_total{job=~"odradek.*"}[5m]) > 100
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} needs over 100 ms per journal commit."
          description: Check the disk's health and its IOPS and throughput limits.

      - alert: OdradekCorruption
        expr: |-
          increase(odradek_corruptions_total{job=~"odradek.*"}[1h]) > 0
          or odradek_corrupt_replicas{job=~"odradek.*"} > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has detected corrupt data."
          description: Check its disk, and confirm the repair in its log.

      - alert: OdradekDiskStalled
        expr: |-
          odradek_disk_stalled{job=~"odradek.*"} == 1
          or odradek_unresponsive_shards{job=~"odradek.*"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has a disk that does not complete I/O."
          description: Check the device or volume. The node resumes without a restart.

      - alert: OdradekMetadataStalled
        expr: odradek_metadata_stalled{job=~"odradek.*"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot apply metadata and has given up its roles."
          description: Check its disks and their free space. Its log names the cause.

      - alert: OdradekMetadataRecovering
        expr: odradek_metadata_recovering{job=~"odradek.*"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has not recovered its corrupt metadata from the quorum."
          description: Start all other voters, and check its disk.

      - alert: OdradekMetadataHistoryConflict
        expr: increase(odradek_quorum_history_conflicts_total{job=~"odradek.*"}[10m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has met a node with another metadata history."
          description: Stop the nodes that run on empty directories, and mount their disks.

      - alert: OdradekOutOfInodes
        expr: odradek_disk_out_of_inodes{job=~"odradek.*"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has a disk without free inodes and rejects writes."
          description: Delete topics or unrelated files, or grow the file system.

      - alert: OdradekInodesLow
        expr: |-
          odradek_disk_free_inodes{job=~"odradek.*"}
          / odradek_disk_total_inodes{job=~"odradek.*"} < 0.15
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has less than 15 percent free inodes."
          description: Delete topics or unrelated files, or grow the file system.

      - alert: OdradekFileDescriptorsExhausted
        expr: increase(odradek_files_exhausted_total{job=~"odradek.*"}[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} had no descriptor to open a file."
          description: Raise the limit on open files.

      - alert: OdradekClockDisagrees
        expr: odradek_clock_disagrees{job=~"odradek.*"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has a clock that disagrees with other nodes."
          description: Time-based deletion is suspended. Synchronize the system clocks.

      - alert: OdradekDeletionSuspended
        expr: odradek_clock_deletion_suspended{job=~"odradek.*"} > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not trust its clock, and deletes nothing by time."
          description: Check its system clock now. Unless other nodes contradict it, it is accepted after clock.probation.ms.

      - alert: OdradekMetadataMemoryFull
        expr: increase(odradek_metadata_memory_rejections_total{job=~"odradek.*"}[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} rejects new topics or other metadata for lack of memory."
          description: Its log names the node that is full, and the remedy.

      - alert: OdradekClientStateFull
        expr: odradek_client_state_full_shards{job=~"odradek.*"} > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} rejects new client state for lack of memory."
          description: Its log names the kind of state, the owner and the remedy.

      - alert: OdradekReplacementUnverified
        expr: odradek_replicas_awaiting_verification{job=~"odradek.*"} > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps a replica because it cannot verify the leader's log."
          description: Read the leader's log. This replica may have the last intact copy.

      - alert: OdradekStrayLogs
        expr: odradek_stray_logs{job=~"odradek.*"} > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has logs that were set aside."
          description: Inspect the *-stray directories, and delete those that are not needed.

      - alert: OdradekRemoteStorageFailing
        expr: |-
          odradek_remote_failing_partitions{job=~"odradek.*"} > 0
          or odradek_remote_controller_failing{job=~"odradek.*"} > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot maintain remote storage."
          description: Its log has the cause and the remedy. Local disks fill up while uploads fail.

      - alert: OdradekRemoteReadsFailing
        expr: |-
          rate(kafka_server_brokertopicmetrics_remotefetcherrors_total{job=~"odradek.*"}[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot read {{ $labels.topic }} from remote storage."
          description: Check the object store, and run odradek remote verify.

      - alert: OdradekRemoteUploadLagGrowing
        expr: |-
          deriv(kafka_server_brokertopicmetrics_remotecopylagbytes{job=~"odradek.*"}[15m]) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uploads {{ $labels.topic }} more slowly than it grows."
          description: Check the object store, the copy quota and odradek transactions hanging.

      - alert: OdradekLossWindowExceeded
        expr: odradek_remote_overdue_partitions{job=~"odradek.*"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has records that are overdue for upload."
          description: Run odradek remote describe and odradek transactions hanging.

      - alert: OdradekRemoteStorageNotOwned
        expr: odradek_remote_owner{job=~"odradek.*"} == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has not confirmed that it owns its remote storage."
          description: Run odradek remote list. If another cluster is the owner, nothing is uploaded.

      - alert: OdradekFileDescriptorsLow
        expr: process_open_fds{job=~"odradek.*"} / process_max_fds{job=~"odradek.*"} > 0.9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is running out of file descriptors."
          description: Raise the limit, or find the client that leaks connections.

      - alert: OdradekCertificateExpiring
        expr: |-
          odradek_tls_certificate_expiry_timestamp_seconds{job=~"odradek.*"} - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has a certificate that expires within 14 days."
          description: Replace the certificate files. No restart is needed.

      # A partition without a committed offset counts only if its lag has grown, because a consumer
      # that starts at the end has nothing to commit until then.
      - alert: OdradekConsumerGroupStalled
        expr: |-
          count by (job, consumergroup) (
            (
              kafka_consumergroup_lag{job=~"odradek.*"} > 0
              and changes(kafka_consumergroup_current_offset{job=~"odradek.*"}[5m]) == 0
            ) or (
              delta(kafka_consumergroup_lag{job=~"odradek.*"}[1h]) > 0
              and kafka_consumergroup_lag{job=~"odradek.*"}
              unless kafka_consumergroup_current_offset{job=~"odradek.*"}
            )
          )
          and on (job, consumergroup) kafka_consumergroup_members{job=~"odradek.*"} > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.consumergroup }} has members and lag, but makes no progress."
          description: Check its consumers with `odradek groups describe`.

      - alert: OdradekMetricsOmitted
        expr: |-
          odradek_metrics_omitted_groups{job=~"odradek.*"} > 0
          or odradek_metrics_omitted_group_offsets{job=~"odradek.*"} > 0
          or odradek_metrics_omitted_topics{job=~"odradek.*"} > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} omits the metrics of some groups or topics."
          description: Delete unused groups and topics, or raise the `metrics.max.*` settings.

      - alert: OdradekConnectionsShed
        expr: increase(odradek_connections_shed_total{job=~"odradek.*"}[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} closes connections for lack of memory or descriptors."
          description: Its log names the application that has the most, and the remedy.

  - name: odradek-connect
    rules:
      - alert: OdradekConnectDown
        expr: up{job=~"connect(-.*)?"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} runs connectors and cannot be scraped."
          description: Read its log. `connect run` exits once all its connectors have halted.

      - alert: OdradekConnectWorkerNotReady
        expr: odradek_connect_worker_ready == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Worker {{ $labels.instance }} is not a member of its group."
          description: Read its log, and check that it can reach the brokers.

      - alert: OdradekConnectorHalted
        expr: odradek_connect_task_halted > 0
        labels: {severity: critical}
        annotations:
          summary: "Connector {{ $labels.connector }} or a part of it has halted."
          description: Run `odradek connect status`, which names the cause and the remedy.

      # An increase would miss a loss at startup, before the first scrape.
      - alert: OdradekConnectorLostData
        expr: odradek_connect_losses_total > 0
        labels: {severity: critical}
        annotations:
          summary: "Connector {{ $labels.connector }} has reported a loss of data."
          description: Search its log for "data was lost". Restart it to clear this alert.

      # A task that fails again and again can be RUNNING at most scrapes.
      - alert: OdradekConnectorFailing
        expr: |-
          (
            sum without (state) (odradek_connect_task_state{state=~"FAILED|UNASSIGNED"}) > 0
            or increase(odradek_connect_failures_total[3m]) > 0
            or increase(odradek_connect_retries_total[3m]) > 0
          )
          and odradek_connect_task_halted == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Connector {{ $labels.connector }} or a part of it keeps failing."
          description: It is retried. Run `odradek connect status`, and read its log.

      # The second condition is for a task whose first scrape already has rejected records.
      - alert: OdradekConnectorRejectsRecords
        expr: |-
          increase(odradek_connect_rejected_records_total[15m]) > 0
          or (
            odradek_connect_rejected_records_total > 0
            unless odradek_connect_rejected_records_total offset 15m
          )
        labels: {severity: warning}
        annotations:
          summary: "Connector {{ $labels.connector }} skips records."
          description: Read its log and its dead-letter topic.

      - alert: OdradekMirrorDelayed
        expr: odradek_connect_delay_seconds > 60
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Mirror {{ $labels.connector }} is more than a minute behind its source."
          description: Run `odradek connect status`, and check both clusters and their network.
