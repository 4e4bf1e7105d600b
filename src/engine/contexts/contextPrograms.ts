import type { ContextFile } from './contextFile';
import { credentialFields } from './credentialFields';
import { classifyFieldValue, parseNscUser, type FieldValue, type ExpansionEnvironment } from './fieldValue';

/**
 * Returns the commands that connecting with this context would run, for display in the consent prompt. They contain no
 * secrets.
 */
export function contextPrograms(
  file: ContextFile,
  surroundings: ExpansionEnvironment = { env: process.env },
): string[] {
  const values = credentialFields(file).map((field) => classifyFieldValue(field, file[field] ?? '', surroundings));
  if (file.nsc) values.push(parseNscUser(file.nsc));
  return [...new Set(values.map((value) => commandLine(value)).filter((line) => line !== undefined))];
}

function commandLine(value: FieldValue): string | undefined {
  if (value.kind === 'op') return `op read ${value.reference}`;
  return value.kind === 'nsc' ? `nsc generate profile nsc://${value.user}` : undefined;
}
