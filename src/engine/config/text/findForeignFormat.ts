import { ConfigurationError } from './configurationError';

const terraformTypes = 'jetstream_(stream|consumer|kv_bucket|obj_bucket)';

/** Formats in which other tools define streams and consumers. A text must match all patterns of a format. */
const foreignFormats = [
  {
    description: 'a Kubernetes resource for NACK',
    patterns: [
      /(^[ \t-]*|")apiVersion"?[ \t]*:[ \t]*["']?jetstream\.nats\.io\//m,
      /(^[ \t-]*|")kind"?[ \t]*:[ \t]*["']?(Stream|Consumer|KeyValue|ObjectStore)\b/m,
    ],
  },
  {
    description: 'a Terraform configuration',
    patterns: [new RegExp(`^[ \\t]*resource[ \\t]+"?${terraformTypes}\\b`, 'm')],
  },
  {
    description: 'a Terraform configuration',
    patterns: [/"resource"\s*:/, new RegExp(`"${terraformTypes}"\\s*:`)],
  },
];

/** Returns an error that names the format, if a text defines streams or consumers for NACK or Terraform. */
export function findForeignFormat(text: string, file: string): ConfigurationError | undefined {
  const format = foreignFormats.find(({ patterns }) => patterns.every((pattern) => pattern.test(text)));
  if (format === undefined) return undefined;
  const problem =
    `is ${format.description}, but only the JSON format of the JetStream API is read. ` +
    `Deploy the file, then save the server's configuration in a separate folder.`;
  return new ConfigurationError('notABackup', file, problem, undefined, { steps: [{ kind: 'saveConfiguration' }] });
}
