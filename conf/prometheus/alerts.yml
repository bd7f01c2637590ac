# Prometheus alert rules for Gabion. Scrape the admin port of every node in a job named gabion. If you publish the manual, replace
# the start of each runbook_url with its address. alerts_test.yml tests the rules: promtool test rules alerts_test.yml
groups:
  - name: gabion
    rules:
      - alert: GabionNodeDown
        expr: up{job="gabion"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          runbook_url: file:///usr/share/doc/gabion/docs/operate/alerts.md#gabionnodedown
      - alert: GabionNodeSealed
        expr: gabion_sealed == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} waits for its master key"
          runbook_url: file:///usr/share/doc/gabion/docs/operate/alerts.md#gabionnodesealed
      - alert: GabionVaultFailing
        expr: gabion_vault_failing == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot use Vault"
          runbook_url: file:///usr/share/doc/gabion/docs/operate/alerts.md#gabionvaultfailing
      - alert: GabionDriveDown
        expr: gabion_drive_up == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Drive {{ $labels.drive }} of {{ $labels.instance }} has failed or is missing"
          runbook_url: file:///usr/share/doc/gabion/docs/operate/alerts.md#gabiondrivedown
      - alert: GabionDriveNearlyFull
        expr: gabion_drive_available_bytes / gabion_drive_total_bytes < 0.1 and gabion_drive_up == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Drive {{ $labels.drive }} of {{ $labels.instance }} has less than 10% free"
          runbook_url: file:///usr/share/doc/gabion/docs/operate/alerts.md#gabiondrivenearlyfull
      - alert: GabionDriveCorruptReads
        expr: increase(gabion_drive_corrupt_reads_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "Drive {{ $labels.drive }} of {{ $labels.instance }} returned corrupt data"
          runbook_url: file:///usr/share/doc/gabion/docs/operate/alerts.md#gabiondrivecorruptreads
      - alert: GabionObjectsLost
        expr: gabion_lost_objects > 0
        labels: {severity: critical}
        annotations:
          summary: "Some objects are unreadable"
          runbook_url: file:///usr/share/doc/gabion/docs/operate/alerts.md#gabionobjectslost
      - alert: GabionRepairStalled
        expr: min_over_time(gabion_repair_waiting_blocks[1h]) > 0 and delta(gabion_repair_waiting_blocks[1h]) >= 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The repair backlog has not shrunk for an hour"
          runbook_url: file:///usr/share/doc/gabion/docs/operate/alerts.md#gabionrepairstalled
      - alert: GabionDataUnderprotected
        expr: min_over_time(gabion_underprotected_bytes[2h]) > 0 and delta(gabion_underprotected_bytes[2h]) >= 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "Old data is not being re-encoded"
          runbook_url: file:///usr/share/doc/gabion/docs/operate/alerts.md#gabiondataunderprotected
      - alert: GabionRequestsFailing
        expr: >-
          sum by (job, instance) (rate(gabion_s3_requests_total{status="5xx"}[5m]))
          / sum by (job, instance) (rate(gabion_s3_requests_total[5m])) > 0.05
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "Over 5% of the S3 requests to {{ $labels.instance }} fail"
          runbook_url: file:///usr/share/doc/gabion/docs/operate/alerts.md#gabionrequestsfailing
      - alert: GabionResourceShortage
        expr: gabion_shortage_seconds > 10
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is out of file descriptors or kernel memory"
          runbook_url: file:///usr/share/doc/gabion/docs/operate/alerts.md#gabionresourceshortage
      - alert: GabionGarbageCollectionBehind
        expr: gabion_gc_lag_seconds > 86400
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "Deleted data has waited over a day to be freed"
          runbook_url: file:///usr/share/doc/gabion/docs/operate/alerts.md#gabiongarbagecollectionbehind
      - alert: GabionAuditLogFailing
        expr: gabion_audit_works == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot write its audit log"
          runbook_url: file:///usr/share/doc/gabion/docs/operate/alerts.md#gabionauditlogfailing
      - alert: GabionWebhookFailing
        expr: gabion_events_failing == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Event notifications do not reach {{ $labels.target }}"
          runbook_url: file:///usr/share/doc/gabion/docs/operate/alerts.md#gabionwebhookfailing
      - alert: GabionCertificateExpiring
        expr: gabion_tls_certificate_expires_seconds - time() < 14 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "A certificate of {{ $labels.instance }} expires within 14 days"
          runbook_url: file:///usr/share/doc/gabion/docs/operate/alerts.md#gabioncertificateexpiring
      - alert: GabionBackupBehind
        expr: max by (job) (gabion_backup_lag_seconds) > 900
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "A backup is over 15 minutes behind"
          runbook_url: file:///usr/share/doc/gabion/docs/operate/alerts.md#gabionbackupbehind
      - alert: GabionBackupFailing
        expr: max by (job) (gabion_backups_failing) > 0
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: "A backup, its verification or its drill fails"
          runbook_url: file:///usr/share/doc/gabion/docs/operate/alerts.md#gabionbackupfailing
      - alert: GabionBackupIncomplete
        expr: max by (job) (gabion_backup_unreadable_versions) > 0
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: "A backup lacks versions that could not be read"
          runbook_url: file:///usr/share/doc/gabion/docs/operate/alerts.md#gabionbackupincomplete
      - alert: GabionBackupDrillOverdue
        expr: max by (job) (gabion_backup_drill_age_seconds) > 15 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "No restore drill has succeeded for 15 days"
          runbook_url: file:///usr/share/doc/gabion/docs/operate/alerts.md#gabionbackupdrilloverdue
      - alert: GabionReplicationBehind
        expr: gabion_replication_lag_seconds > 900
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Replication of {{ $labels.bucket }} is over 15 minutes behind"
          runbook_url: file:///usr/share/doc/gabion/docs/operate/alerts.md#gabionreplicationbehind
      - alert: GabionReplicationWaiting
        expr: gabion_replication_waiting == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The destination of {{ $labels.bucket }} does not accept replicas"
          runbook_url: file:///usr/share/doc/gabion/docs/operate/alerts.md#gabionreplicationwaiting
      - alert: GabionReplicationFailed
        expr: gabion_replication_failed_objects > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Some objects of {{ $labels.bucket }} were not replicated"
          runbook_url: file:///usr/share/doc/gabion/docs/operate/alerts.md#gabionreplicationfailed
