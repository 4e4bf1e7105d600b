# Restores the latest backups of every account into a temporary nats-server each week, and compares every message.
# It uses the secret with the bucket's credentials from backup-cronjob.yaml. Set the image and your bucket, then run:
#   kubectl create secret generic jetstream-drill --from-file=key.txt
#   kubectl apply --filename drill-cronjob.yaml
apiVersion: batch/v1
kind: CronJob
metadata:
  name: jetstream-drill
spec:
  # After the nightly job, whose prune could delete a set that the drill is reading.
  schedule: '0 19 * * 0'
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 0
      activeDeadlineSeconds: 25200
      template:
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          securityContext:
            runAsNonRoot: true
            fsGroup: 1000
            seccompProfile: { type: RuntimeDefault }
          containers:
            - name: drill
              image: registry.example.com/jetstream-backup:latest
              args:
                - drill
                - --name=*
                - --directory=s3://acme-backups/nats
                - --identity=/etc/jetstream-drill/key.txt
                # Without access to GitHub, add nats-server to the image, and remove this flag.
                - --allow-download
              envFrom:
                - secretRef: { name: jetstream-bucket }
              securityContext:
                allowPrivilegeEscalation: false
                capabilities: { drop: [ALL] }
              volumeMounts:
                - { name: key, mountPath: /etc/jetstream-drill, readOnly: true }
                # The temporary server needs room here for the uncompressed streams of an account.
                - { name: temporary, mountPath: /tmp }
          volumes:
            - name: key
              secret: { secretName: jetstream-drill }
            - name: temporary
              emptyDir: {}
