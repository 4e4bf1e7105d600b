name: Bug report
description: Report a failure or a wrong result of the extension or the command-line tool.
labels: [bug]
body:
  - type: markdown
    attributes:
      value: |
        If data may be lost, suspend any job that prunes backups, and keep the backup location and its safety backups.

        This report is public. Do not attach credentials, private keys or backups. To report a vulnerability, follow `SECURITY.md` instead.
  - type: textarea
    id: steps
    attributes:
      label: Steps to reproduce
      description: Include the command line, or the name of the VS Code command.
    validations:
      required: true
  - type: textarea
    id: result
    attributes:
      label: Expected and actual result
    validations:
      required: true
  - type: input
    id: version
    attributes:
      label: Versions
      description: Give the versions of JetStream Backup, of VS Code or Node, and of the operating system.
    validations:
      required: true
  - type: input
    id: server
    attributes:
      label: NATS deployment
      description: Give the nats-server version, and state whether you connect to a standalone server, a cluster or a leaf node.
    validations:
      required: true
  - type: textarea
    id: log
    attributes:
      label: Output
      description: Paste the tool's output and exit code, or the extension's log. Remove any names and addresses that must stay private.
      render: text
