import { selectCredentialFields, type ContextFile } from './contextFile';
import { classifyFieldValue, parseNscUser, type SecretSource, type ExpansionEnvironment } from './fieldValue';

/**
 * Returns the commands that connecting with this context would run, for display in the consent prompt. They contain no
 * secrets.
 */
export function listCredentialCommands(
  file: ContextFile,
  environment: ExpansionEnvironment = { env: process.env },
): string[] {
  const values = selectCredentialFields(file).map((field) => classifyFieldValue(field, file[field] ?? '', environment));
  if (file.nsc) values.push(parseNscUser(file.nsc));
  return [...new Set(values.map((value) => formatCommandLine(value)).filter((line) => line !== undefined))];
}

function formatCommandLine(value: SecretSource): string | undefined {
  if (value.kind === 'op') return `op read ${value.reference}`;
  return value.kind === 'nsc' ? `nsc generate profile nsc://${value.user}` : undefined;
}
