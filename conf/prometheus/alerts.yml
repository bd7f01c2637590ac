# Prometheus alert rules for Gabion. Scrape the admin port of every node in a job named gabion. If you publish the manual, replace
# the start of each runbook_url with its address. alerts_test.yml tests the rules: promtool test rules alerts_test.yml
groups:
  - name: gabion
    rules:
      - alert: GabionHealthProblem
        # The window bridges a change of the leader.
        expr: >-
          max by (job, code, health)
          (label_replace(max_over_time(gabion_health_problems[2m]), "health", "$1", "severity", "(.*)")) > 0
        for: 5m
        labels: {severity: '{{ if eq $labels.health "error" }}critical{{ else }}warning{{ end }}'}
        annotations:
          summary: "The cluster reports {{ $labels.code }}"
          runbook_url: file:///usr/share/doc/gabion/docs/operate/alerts.md#gabionhealthproblem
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
      - alert: GabionCertificateExpiring
        expr: gabion_tls_certificate_expires_seconds - time() < 14 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "A certificate of {{ $labels.instance }} expires within 14 days"
          runbook_url: file:///usr/share/doc/gabion/docs/operate/alerts.md#gabioncertificateexpiring
