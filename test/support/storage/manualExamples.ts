import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { repositoryRoot } from '../servers/tools';

/** Returns the first code block in a section of the reference on object storage, with `bucket` as its bucket. */
function readExample(heading: string, bucket: string): string {
  const page = readFileSync(join(repositoryRoot, 'docs', 'reference', 'object-storage.md'), 'utf8');
  const block = new RegExp(`^#+ ${heading}$.*?^\`\`\`\\w+$(.*?)^\`\`\``, 'ms').exec(page)?.[1];
  assert.ok(block, `The section "${heading}" has no example.`);
  return block.replaceAll('acme-backups', bucket);
}

/** Returns a policy of the manual. It applies to the prefix `nats`. */
export function readManualPolicy(bucket: string, heading = 'Permissions'): { Statement: object[] } {
  return JSON.parse(readExample(heading, bucket)) as { Statement: object[] };
}

/** Returns the lifecycle configuration of the manual. */
export function readManualLifecycle(): { Rules: [] } {
  return JSON.parse(/'(.*)'/s.exec(readExample('Lifecycle rule', ''))?.[1] ?? '') as { Rules: [] };
}
