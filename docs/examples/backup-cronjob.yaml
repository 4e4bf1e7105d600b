# Backs up an account every night, then prunes and checks the backups. The job fails if any step of backup-job.sh fails.
# Set the image, NATS_URL and the storage size, then run:
#   kubectl create secret generic jetstream-backup --from-file=backup.creds
#   kubectl create configmap jetstream-backup --from-file=backup-job.sh
#   kubectl apply --filename backup-cronjob.yaml
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: jetstream-backups
spec:
  # Choose storage that survives the loss of the NATS servers' disks.
  accessModes: [ReadWriteOnce]
  resources:
    requests:
      storage: 100Gi
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: jetstream-backup
spec:
  schedule: '30 2 * * *'
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 1
      # A job that never ends would block all later ones. This limit of 16 hours allows the script two attempts.
      activeDeadlineSeconds: 57600
      template:
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          # A canceled backup needs time to save its completed streams.
          terminationGracePeriodSeconds: 150
          securityContext:
            runAsNonRoot: true
            fsGroup: 1000
            fsGroupChangePolicy: OnRootMismatch
            seccompProfile: { type: RuntimeDefault }
          containers:
            - name: backup
              image: registry.example.com/jetstream-backup:latest
              command: [/bin/sh, /opt/jetstream-backup/backup-job.sh]
              args: [--directory=/backups, --name=prod]
              securityContext:
                allowPrivilegeEscalation: false
                capabilities: { drop: [ALL] }
              env:
                - { name: NATS_URL, value: 'nats://nats.example.com:4222' }
                - { name: NATS_CREDS, value: /etc/jetstream-backup/backup.creds }
              volumeMounts:
                - { name: backups, mountPath: /backups }
                - { name: credentials, mountPath: /etc/jetstream-backup, readOnly: true }
                - { name: script, mountPath: /opt/jetstream-backup, readOnly: true }
          volumes:
            - name: backups
              persistentVolumeClaim: { claimName: jetstream-backups }
            - name: credentials
              secret: { secretName: jetstream-backup }
            - name: script
              configMap: { name: jetstream-backup }
