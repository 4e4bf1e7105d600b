import assert from 'node:assert/strict';
import { readPage } from '../manual';

const permissionsPage = readPage('docs/reference/permissions.md');

/** Returns the section of docs/reference/permissions.md whose heading starts with a text. */
export function permissionsSectionOf(heading: string): string {
  return permissionsPage.split('\n## ').find((section) => section.startsWith(heading)) ?? '';
}

export function extractQuotedSubjects(text: string): string[] {
  return [...text.matchAll(/[`"]([^`"\n]+)[`"]/g)].map(([, subject = '']) => subject);
}

const [introduction = '', , , ...rowLines] = permissionsSectionOf('Permissions by operation').split('\n|');
const rows = rowLines.map((line) => {
  const [operation = '', includes = '', publish = ''] = line.split('|').map((cell) => cell.trim());
  return { operation, includes: includes.split(', ').filter(Boolean), publish: extractQuotedSubjects(publish) };
});

/** The operations that have a row in the table of docs/reference/permissions.md. */
export const documentedRoles = rows.map(({ operation }) => operation);

/** The subjects to which every role subscribes. */
export const documentedSubscriptions = extractQuotedSubjects(introduction);

/** Returns the publish subjects of a role, including those of the other roles that its row includes. */
export function publishSubjectsOf(role: string): string[] {
  const row = rows.find(({ operation }) => operation === role);
  assert.ok(row, `docs/reference/permissions.md has no row "${role}"`);
  return [...new Set([...row.includes.flatMap(publishSubjectsOf), ...row.publish])];
}
