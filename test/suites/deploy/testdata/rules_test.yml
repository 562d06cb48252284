# Unit tests of the alerts. Each series has one value per hour.
rule_files: [chaosctl.rules.yml]
evaluation_interval: 1h
tests:
  - name: after a pass, all is quiet for a day
    interval: 1h
    input_series:
      - {series: 'chaosctl_campaign_verdict{instance="a",verdict="pass"}', values: '1x48'}
      - {series: 'chaosctl_campaign_verdict{instance="a",verdict="fail"}', values: '0x48'}
      - {series: 'chaosctl_lost_writes{instance="a",fault="pause"}', values: '0x48'}
      - {series: 'chaosctl_gate_met{instance="a",gate="failover_p95<2s"}', values: '1x48'}
      - {series: 'chaosctl_campaign_last_pass_timestamp_seconds{instance="a"}', values: '0x48'}
      - {series: 'chaosctl_campaign_completion_timestamp_seconds{instance="a"}', values: '0x48'}
    alert_rule_test:
      - {eval_time: 25h, alertname: ChaosCampaignFailed}
      - {eval_time: 25h, alertname: ChaosWritesLost}
      - {eval_time: 25h, alertname: ChaosGateMissed}
      - {eval_time: 25h, alertname: ChaosNoPass}
      - {eval_time: 25h, alertname: ChaosNoCampaign}
      - {eval_time: 30h, alertname: ChaosNoMetrics}
      - eval_time: 27h
        alertname: ChaosNoPass
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations: {summary: No chaos campaign on a has passed for more than a day.}
      - eval_time: 27h
        alertname: ChaosNoCampaign
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: No chaos campaign on a has ended for more than a day.
              description: The job does not run, is refused, or hangs. Look at its output in the mail of cron or in the journal.
  - name: a job that writes no metrics
    alert_rule_test:
      - {eval_time: 25h, alertname: ChaosNoMetrics}
      - eval_time: 27h
        alertname: ChaosNoMetrics
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: Prometheus has had no metrics of chaosctl from any host for more than a day.
              description: Check that the job has --metrics-textfile, and that node-exporter reads its folder.
  - name: one host loses its metrics
    interval: 1h
    input_series:
      - {series: 'chaosctl_campaign_completion_timestamp_seconds{instance="a"}', values: '0x48'}
      - {series: 'chaosctl_campaign_completion_timestamp_seconds{instance="b"}', values: '0x2'}
    alert_rule_test:
      - eval_time: 30h
        alertname: ChaosNoMetrics
        exp_alerts:
          - exp_labels: {severity: warning, instance: b}
            exp_annotations:
              summary: Prometheus has had no metrics of chaosctl from b for more than a day.
              description: Check that the job has --metrics-textfile, and that node-exporter reads its folder.
  - name: a failure
    interval: 1h
    input_series:
      - {series: 'chaosctl_campaign_verdict{instance="a",verdict="fail"}', values: '1'}
      - {series: 'chaosctl_lost_writes{instance="a",fault="pause"}', values: '44'}
      - {series: 'chaosctl_gate_met{instance="a",gate="failover_p95<2s"}', values: '0'}
    alert_rule_test:
      - eval_time: 0
        alertname: ChaosCampaignFailed
        exp_alerts:
          - exp_labels: {severity: critical, instance: a, verdict: fail}
            exp_annotations:
              summary: The service broke a guarantee in the last chaos campaign on a.
              description: Run "chaosctl check" on the newest campaign to see which one.
      - eval_time: 0
        alertname: ChaosWritesLost
        exp_alerts:
          - exp_labels: {severity: critical, instance: a, fault: pause}
            exp_annotations: {summary: 44 acknowledged writes were lost after the fault pause.}
      - eval_time: 0
        alertname: ChaosGateMissed
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, gate: failover_p95<2s}
            exp_annotations: {summary: The last chaos campaign on a did not meet the gate failover_p95<2s.}
