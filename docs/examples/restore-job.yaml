# Repairs every lost stream. Add --confirm=NAME for each stream that must be merged.
# To see the plan first, replace --yes with --dry-run.
# Set the image and NATS_URL, suspend the backups, then start the restore:
#   kubectl patch cronjob jetstream-backup --patch '{"spec": {"suspend": true}}'
#   kubectl create secret generic jetstream-restore --from-file=restore.creds
#   kubectl create --filename restore-job.yaml
apiVersion: batch/v1
kind: Job
metadata:
  generateName: jetstream-restore-
spec:
  # Read the log of a failed restore before you run another.
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      # A canceled restore needs time to clean up on the server.
      terminationGracePeriodSeconds: 120
      securityContext:
        runAsNonRoot: true
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
      containers:
        - name: restore
          image: registry.example.com/jetstream-backup:latest
          args: [repair, --directory=/backups, --name=prod, --yes]
          env:
            - { name: NATS_URL, value: 'nats://nats.example.com:4222' }
            - { name: NATS_CREDS, value: /etc/jetstream-backup/restore.creds }
          volumeMounts:
            # Writable, because a merge stores its safety backup here.
            - { name: backups, mountPath: /backups }
            - { name: credentials, mountPath: /etc/jetstream-backup, readOnly: true }
      volumes:
        - name: backups
          persistentVolumeClaim: { claimName: jetstream-backups }
        - name: credentials
          secret: { secretName: jetstream-restore }
