# Backs up every account each night, then prunes and checks the backups. The job fails if any step of backup-job.sh fails.
# Set the image and your bucket, prepare accounts, cluster and bucket.env as in "Run a nightly job", then run:
#   kubectl create secret generic jetstream-bucket --from-env-file=bucket.env
#   kubectl create secret generic jetstream-accounts --from-file=accounts
#   kubectl create secret generic jetstream-cluster --from-file=cluster
#   kubectl create configmap jetstream-backup --from-file=backup-job.sh
#   kubectl apply --filename backup-cronjob.yaml
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: jetstream-backups
spec:
  # Holds the safety backups of the restore Job, so it needs room for the streams that a repair merges.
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
              args:
                - --context=/etc/jetstream-backup/accounts
                - --system-context=/etc/jetstream-backup/cluster/system.json
                - --recipients-file=/etc/jetstream-backup/cluster/recipients.txt
                # Archives wait in the container's /tmp until they are uploaded, so the node needs room for them.
                - --directory=s3://acme-backups/nats
                - --incremental
                - --safety-directory=/backups
              envFrom:
                - secretRef: { name: jetstream-bucket }
              securityContext:
                allowPrivilegeEscalation: false
                capabilities: { drop: [ALL] }
              volumeMounts:
                - { name: backups, mountPath: /backups }
                - { name: accounts, mountPath: /etc/jetstream-backup/accounts, readOnly: true }
                - { name: cluster, mountPath: /etc/jetstream-backup/cluster, readOnly: true }
                - { name: script, mountPath: /opt/jetstream-backup, readOnly: true }
          volumes:
            - name: backups
              persistentVolumeClaim: { claimName: jetstream-backups }
            - name: accounts
              secret: { secretName: jetstream-accounts }
            - name: cluster
              secret: { secretName: jetstream-cluster }
            - name: script
              configMap: { name: jetstream-backup }
