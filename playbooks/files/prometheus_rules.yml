---
# Alerts for the file health.prom. docs/operations/monitoring.md explains them.
groups:
  - name: kubeadm.ha
    rules:
      - alert: KubeadmHaReportMissing
        expr: absent(kubeadm_ha_health_last_run_timestamp_seconds)
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: Prometheus has no health report of any cluster.
          description: Check that health.yml writes to the folder of the textfile collector.

      - alert: KubeadmHaReportOld
        expr: time() - kubeadm_ha_health_last_run_timestamp_seconds > 3 * 3600
        labels:
          severity: warning
        annotations:
          summary: The health report of {{ $labels.cluster }} is older than 3 hours.
          description: Check the job that runs health.yml. The other alerts only know its last report.

      - alert: KubeadmHaCheckFailed
        expr: kubeadm_ha_health_problems{status="fail", code!~"Backup.*|Snapshot.*"} > 0
        labels:
          severity: critical
        annotations:
          summary: The check {{ $labels.code }} fails in {{ $labels.cluster }}.
          description: The health report names the host, and says what to do.

      - alert: KubeadmHaCheckWarning
        expr: kubeadm_ha_health_problems{status="warn", code!~"Backup.*|Snapshot.*"} > 0
        labels:
          severity: warning
        annotations:
          summary: The check {{ $labels.code }} has a warning in {{ $labels.cluster }}.
          description: The health report names the host, and says what to do.

      - alert: KubeadmHaCheckUnknown
        expr: kubeadm_ha_health_findings{status="unknown"} > 0
        labels:
          severity: warning
        annotations:
          summary: Some checks of {{ $labels.cluster }} could not run.
          description: The health report says which host or component did not answer.

      - alert: KubeadmHaBackupMissing
        expr: kubeadm_ha_health_problems{status="fail", code=~"Backup.*|Snapshot.*"} > 0
        labels:
          severity: critical
        annotations:
          summary: The cluster {{ $labels.cluster }} has no recent backup.
          description: Run kubeadm-ha-backup on a control plane. It takes a snapshot, or prints the reason.

      - alert: KubeadmHaBackupWarning
        expr: kubeadm_ha_health_problems{status="warn", code=~"Backup.*|Snapshot.*"} > 0
        labels:
          severity: warning
        annotations:
          summary: The backups of {{ $labels.cluster }} have the warning {{ $labels.code }}.
          description: The health report names the cause.
