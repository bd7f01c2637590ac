# For `promtool test rules`. Each series is healthy for ten minutes and then shows its fault.
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - input_series:
      - {series: 'gabion_health_problems{job="gabion",instance="n1",code="DRIVE_DOWN",severity="warn"}', values: 0x9 1x200}
      - {series: 'gabion_health_problems{job="gabion",instance="n1",code="OBJECTS_LOST",severity="error"}', values: 0x9 1x200}
    interval: 1m
    alert_rule_test:
      - {alertname: GabionHealthProblem, eval_time: 9m}
      - alertname: GabionHealthProblem
        eval_time: 3h
        exp_alerts:
          - exp_labels: {severity: warning, job: gabion, code: DRIVE_DOWN, health: warn}
            exp_annotations:
              summary: The cluster reports DRIVE_DOWN
              runbook_url: file:///usr/share/doc/gabion/docs/operate/alerts.md#gabionhealthproblem
          - exp_labels: {severity: critical, job: gabion, code: OBJECTS_LOST, health: error}
            exp_annotations:
              summary: The cluster reports OBJECTS_LOST
              runbook_url: file:///usr/share/doc/gabion/docs/operate/alerts.md#gabionhealthproblem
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
