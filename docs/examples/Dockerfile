# Put the tarball (jetstream-backup-<version>.tgz) next to this file, then run:
#   docker build --tag registry.example.com/jetstream-backup:latest .
FROM node:26-slim
COPY jetstream-backup-*.tgz /tmp/jetstream-backup.tgz
RUN npm install --global --ignore-scripts /tmp/jetstream-backup.tgz
RUN install --directory --owner=1000 --group=1000 /backups
# The user "node". Kubernetes needs a number to enforce runAsNonRoot.
USER 1000:1000
ENTRYPOINT ["jetstream-backup"]
CMD ["--help"]
