# Repairs every lost stream of one account. --confirm=* approves every merge, each with a safety backup, but no replace that can lose a message.
# To see the plan first, replace --yes with --dry-run.
# It uses the volume of backup-cronjob.yaml, and the secret with the bucket's credentials.
# Set the image, your bucket, NATS_URL and the account's --name, stop the applications, suspend the backups, then start the restore:
#   kubectl patch cronjob jetstream-backup --patch '{"spec": {"suspend": true}}'
#   kubectl create secret generic jetstream-restore --from-file=restore.creds --from-file=key.txt
#   kubectl create --filename restore-job.yaml
# When the Job has completed, read its log, start the applications, and resume the backups:
#   kubectl logs job/<the name that kubectl create printed>
#   kubectl patch cronjob jetstream-backup --patch '{"spec": {"suspend": false}}'
apiVersion: batch/v1
kind: Job
metadata:
  generateName: jetstream-restore-
spec:
  # If a pod is stopped or killed, the next one finishes its work. Any other failure ends the Job: read the log before you
  # run another. The policy needs Kubernetes 1.26 or later.
  backoffLimit: 3
  podFailurePolicy:
    rules:
      - action: Count
        onPodConditions: [{ type: DisruptionTarget, status: 'True' }]
      - action: FailJob
        onExitCodes: { operator: NotIn, values: [130, 137, 143] }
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
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: restore
          image: registry.example.com/jetstream-backup:latest
          args:
            - repair
            - --directory=s3://acme-backups/nats
            - --name=orders
            - --safety-directory=/backups
            - --confirm=*
            - --yes
          envFrom:
            - secretRef: { name: jetstream-bucket }
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
          env:
            - { name: NATS_URL, value: 'nats://nats.example.com:4222' }
            - { name: NATS_CREDS, value: /etc/jetstream-backup/restore.creds }
            - { name: JETSTREAM_BACKUP_IDENTITY, value: /etc/jetstream-backup/key.txt }
          volumeMounts:
            # Writable, because a merge stores its safety backup here.
            - { name: backups, mountPath: /backups }
            - { name: credentials, mountPath: /etc/jetstream-backup, readOnly: true }
      volumes:
        - name: backups
          persistentVolumeClaim: { claimName: jetstream-backups }
        - name: credentials
          secret: { secretName: jetstream-restore }
