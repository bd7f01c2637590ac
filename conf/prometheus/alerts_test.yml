# For `promtool test rules`. Each series is healthy for ten minutes and then shows its fault.
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - input_series:
      - {series: 'up{job="gabion",instance="n1"}', values: 1x9 0x200}
    interval: 1m
    alert_rule_test:
      - {alertname: GabionNodeDown, eval_time: 9m}
      - alertname: GabionNodeDown
        eval_time: 3h
        exp_alerts:
          - exp_labels: {severity: warning, job: gabion, instance: n1}
            exp_annotations:
              summary: n1 does not answer
              runbook_url: file:///usr/share/doc/gabion/docs/operate/alerts.md#gabionnodedown
  - input_series:
      - {series: 'gabion_sealed{job="gabion",instance="n1"}', values: 0x9 1x200}
    interval: 1m
    alert_rule_test:
      - {alertname: GabionNodeSealed, eval_time: 9m}
      - alertname: GabionNodeSealed
        eval_time: 3h
        exp_alerts:
          - exp_labels: {severity: critical, job: gabion, instance: n1}
            exp_annotations:
              summary: n1 waits for its master key
              runbook_url: file:///usr/share/doc/gabion/docs/operate/alerts.md#gabionnodesealed
  - input_series:
      - {series: 'gabion_vault_failing{job="gabion",instance="n1"}', values: 0x9 1x200}
    interval: 1m
    alert_rule_test:
      - {alertname: GabionVaultFailing, eval_time: 9m}
      - alertname: GabionVaultFailing
        eval_time: 3h
        exp_alerts:
          - exp_labels: {severity: warning, job: gabion, instance: n1}
            exp_annotations:
              summary: n1 cannot use Vault
              runbook_url: file:///usr/share/doc/gabion/docs/operate/alerts.md#gabionvaultfailing
  - input_series:
      - {series: 'gabion_drive_up{job="gabion",instance="n1",drive="d1"}', values: 1x9 0x200}
    interval: 1m
    alert_rule_test:
      - {alertname: GabionDriveDown, eval_time: 9m}
      - alertname: GabionDriveDown
        eval_time: 3h
        exp_alerts:
          - exp_labels: {severity: warning, job: gabion, instance: n1, drive: d1}
            exp_annotations:
              summary: Drive d1 of n1 has failed or is missing
              runbook_url: file:///usr/share/doc/gabion/docs/operate/alerts.md#gabiondrivedown
  - input_series:
      - {series: 'gabion_drive_available_bytes{job="gabion",instance="n1",drive="d1"}', values: 50x9 5x200}
      - {series: 'gabion_drive_total_bytes{job="gabion",instance="n1",drive="d1"}', values: 100x210}
      - {series: 'gabion_drive_up{job="gabion",instance="n1",drive="d1"}', values: 1x210}
    interval: 1m
    alert_rule_test:
      - {alertname: GabionDriveNearlyFull, eval_time: 9m}
      - alertname: GabionDriveNearlyFull
        eval_time: 3h
        exp_alerts:
          - exp_labels: {severity: warning, job: gabion, instance: n1, drive: d1}
            exp_annotations:
              summary: Drive d1 of n1 has less than 10% free
              runbook_url: file:///usr/share/doc/gabion/docs/operate/alerts.md#gabiondrivenearlyfull
  - input_series:
      - {series: 'gabion_drive_corrupt_reads_total{job="gabion",instance="n1",drive="d1"}', values: 0x9 0+1x200}
    interval: 1m
    alert_rule_test:
      - {alertname: GabionDriveCorruptReads, eval_time: 9m}
      - alertname: GabionDriveCorruptReads
        eval_time: 3h
        exp_alerts:
          - exp_labels: {severity: warning, job: gabion, instance: n1, drive: d1}
            exp_annotations:
              summary: Drive d1 of n1 returned corrupt data
              runbook_url: file:///usr/share/doc/gabion/docs/operate/alerts.md#gabiondrivecorruptreads
  - input_series:
      - {series: 'gabion_lost_objects{job="gabion",instance="n1"}', values: 0x9 3x200}
    interval: 1m
    alert_rule_test:
      - {alertname: GabionObjectsLost, eval_time: 9m}
      - alertname: GabionObjectsLost
        eval_time: 3h
        exp_alerts:
          - exp_labels: {severity: critical, job: gabion, instance: n1}
            exp_annotations:
              summary: Some objects are unreadable
              runbook_url: file:///usr/share/doc/gabion/docs/operate/alerts.md#gabionobjectslost
  - input_series:
      - {series: 'gabion_repair_waiting_blocks{job="gabion",instance="n1"}', values: 0x9 40x200}
    interval: 1m
    alert_rule_test:
      - {alertname: GabionRepairStalled, eval_time: 9m}
      - alertname: GabionRepairStalled
        eval_time: 3h
        exp_alerts:
          - exp_labels: {severity: warning, job: gabion, instance: n1}
            exp_annotations:
              summary: The repair backlog has not shrunk for an hour
              runbook_url: file:///usr/share/doc/gabion/docs/operate/alerts.md#gabionrepairstalled
  - input_series:
      - {series: 'gabion_underprotected_bytes{job="gabion",instance="n1"}', values: 0x9 1000x200}
    interval: 1m
    alert_rule_test:
      - {alertname: GabionDataUnderprotected, eval_time: 9m}
      - alertname: GabionDataUnderprotected
        eval_time: 3h
        exp_alerts:
          - exp_labels: {severity: warning, job: gabion, instance: n1}
            exp_annotations:
              summary: Old data is not being re-encoded
              runbook_url: file:///usr/share/doc/gabion/docs/operate/alerts.md#gabiondataunderprotected
  - input_series:
      - {series: 'gabion_s3_requests_total{job="gabion",instance="n1",status="5xx"}', values: 0x9 0+10x200}
      - {series: 'gabion_s3_requests_total{job="gabion",instance="n1",status="2xx"}', values: 0+100x210}
    interval: 1m
    alert_rule_test:
      - {alertname: GabionRequestsFailing, eval_time: 9m}
      - alertname: GabionRequestsFailing
        eval_time: 3h
        exp_alerts:
          - exp_labels: {severity: critical, job: gabion, instance: n1}
            exp_annotations:
              summary: Over 5% of the S3 requests to n1 fail
              runbook_url: file:///usr/share/doc/gabion/docs/operate/alerts.md#gabionrequestsfailing
  - input_series:
      - {series: 'gabion_shortage_seconds{job="gabion",instance="n1"}', values: 0x9 20x200}
    interval: 1m
    alert_rule_test:
      - {alertname: GabionResourceShortage, eval_time: 9m}
      - alertname: GabionResourceShortage
        eval_time: 3h
        exp_alerts:
          - exp_labels: {severity: critical, job: gabion, instance: n1}
            exp_annotations:
              summary: n1 is out of file descriptors or kernel memory
              runbook_url: file:///usr/share/doc/gabion/docs/operate/alerts.md#gabionresourceshortage
  - input_series:
      - {series: 'gabion_gc_lag_seconds{job="gabion",instance="n1"}', values: 0x9 90000x200}
    interval: 1m
    alert_rule_test:
      - {alertname: GabionGarbageCollectionBehind, eval_time: 9m}
      - alertname: GabionGarbageCollectionBehind
        eval_time: 3h
        exp_alerts:
          - exp_labels: {severity: warning, job: gabion, instance: n1}
            exp_annotations:
              summary: Deleted data has waited over a day to be freed
              runbook_url: file:///usr/share/doc/gabion/docs/operate/alerts.md#gabiongarbagecollectionbehind
  - input_series:
      - {series: 'gabion_audit_works{job="gabion",instance="n1"}', values: 1x9 0x200}
    interval: 1m
    alert_rule_test:
      - {alertname: GabionAuditLogFailing, eval_time: 9m}
      - alertname: GabionAuditLogFailing
        eval_time: 3h
        exp_alerts:
          - exp_labels: {severity: critical, job: gabion, instance: n1}
            exp_annotations:
              summary: n1 cannot write its audit log
              runbook_url: file:///usr/share/doc/gabion/docs/operate/alerts.md#gabionauditlogfailing
  - input_series:
      - {series: 'gabion_events_failing{job="gabion",instance="n1",target="hook"}', values: 0x9 1x200}
    interval: 1m
    alert_rule_test:
      - {alertname: GabionWebhookFailing, eval_time: 9m}
      - alertname: GabionWebhookFailing
        eval_time: 3h
        exp_alerts:
          - exp_labels: {severity: warning, job: gabion, instance: n1, target: hook}
            exp_annotations:
              summary: Event notifications do not reach hook
              runbook_url: file:///usr/share/doc/gabion/docs/operate/alerts.md#gabionwebhookfailing
  - input_series:
      - {series: 'gabion_tls_certificate_expires_seconds{job="gabion",instance="n1",file="chain.pem"}', values: 9000000x9 900000x200}
    interval: 1m
    alert_rule_test:
      - {alertname: GabionCertificateExpiring, eval_time: 9m}
      - alertname: GabionCertificateExpiring
        eval_time: 3h
        exp_alerts:
          - exp_labels: {severity: warning, job: gabion, instance: n1, file: chain.pem}
            exp_annotations:
              summary: A certificate of n1 expires within 14 days
              runbook_url: file:///usr/share/doc/gabion/docs/operate/alerts.md#gabioncertificateexpiring
  - input_series:
      - {series: 'gabion_backup_lag_seconds{job="gabion",instance="n1"}', values: 60x9 1000x200}
    interval: 1m
    alert_rule_test:
      - {alertname: GabionBackupBehind, eval_time: 9m}
      - alertname: GabionBackupBehind
        eval_time: 3h
        exp_alerts:
          - exp_labels: {severity: warning, job: gabion}
            exp_annotations:
              summary: A backup is over 15 minutes behind
              runbook_url: file:///usr/share/doc/gabion/docs/operate/alerts.md#gabionbackupbehind
  - input_series:
      - {series: 'gabion_backups_failing{job="gabion",instance="n1"}', values: 0x9 1x200}
    interval: 1m
    alert_rule_test:
      - {alertname: GabionBackupFailing, eval_time: 9m}
      - alertname: GabionBackupFailing
        eval_time: 3h
        exp_alerts:
          - exp_labels: {severity: critical, job: gabion}
            exp_annotations:
              summary: A backup, its verification or its drill fails
              runbook_url: file:///usr/share/doc/gabion/docs/operate/alerts.md#gabionbackupfailing
  - input_series:
      - {series: 'gabion_backup_unreadable_versions{job="gabion",instance="n1"}', values: 0x9 2x200}
    interval: 1m
    alert_rule_test:
      - {alertname: GabionBackupIncomplete, eval_time: 9m}
      - alertname: GabionBackupIncomplete
        eval_time: 3h
        exp_alerts:
          - exp_labels: {severity: critical, job: gabion}
            exp_annotations:
              summary: A backup lacks versions that could not be read
              runbook_url: file:///usr/share/doc/gabion/docs/operate/alerts.md#gabionbackupincomplete
  - input_series:
      - {series: 'gabion_backup_drill_age_seconds{job="gabion",instance="n1"}', values: 0x9 1400000x200}
    interval: 1m
    alert_rule_test:
      - {alertname: GabionBackupDrillOverdue, eval_time: 9m}
      - alertname: GabionBackupDrillOverdue
        eval_time: 3h
        exp_alerts:
          - exp_labels: {severity: warning, job: gabion}
            exp_annotations:
              summary: No restore drill has succeeded for 15 days
              runbook_url: file:///usr/share/doc/gabion/docs/operate/alerts.md#gabionbackupdrilloverdue
  - input_series:
      - {series: 'gabion_replication_lag_seconds{job="gabion",instance="n1",bucket="photos"}', values: 5x9 1000x200}
    interval: 1m
    alert_rule_test:
      - {alertname: GabionReplicationBehind, eval_time: 9m}
      - alertname: GabionReplicationBehind
        eval_time: 3h
        exp_alerts:
          - exp_labels: {severity: warning, job: gabion, instance: n1, bucket: photos}
            exp_annotations:
              summary: Replication of photos is over 15 minutes behind
              runbook_url: file:///usr/share/doc/gabion/docs/operate/alerts.md#gabionreplicationbehind
  - input_series:
      - {series: 'gabion_replication_waiting{job="gabion",instance="n1",bucket="photos"}', values: 0x9 1x200}
    interval: 1m
    alert_rule_test:
      - {alertname: GabionReplicationWaiting, eval_time: 9m}
      - alertname: GabionReplicationWaiting
        eval_time: 3h
        exp_alerts:
          - exp_labels: {severity: warning, job: gabion, instance: n1, bucket: photos}
            exp_annotations:
              summary: The destination of photos does not accept replicas
              runbook_url: file:///usr/share/doc/gabion/docs/operate/alerts.md#gabionreplicationwaiting
  - input_series:
      - {series: 'gabion_replication_failed_objects{job="gabion",instance="n1",bucket="photos"}', values: 0x9 4x200}
    interval: 1m
    alert_rule_test:
      - {alertname: GabionReplicationFailed, eval_time: 9m}
      - alertname: GabionReplicationFailed
        eval_time: 3h
        exp_alerts:
          - exp_labels: {severity: warning, job: gabion, instance: n1, bucket: photos}
            exp_annotations:
              summary: Some objects of photos were not replicated
              runbook_url: file:///usr/share/doc/gabion/docs/operate/alerts.md#gabionreplicationfailed
