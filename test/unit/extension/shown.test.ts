import assert from 'node:assert/strict';
import { sanitizeLine, sanitizeLines, escapeIcons } from '../../../src/extension/ui/sanitize';

/** Pattern that VS Code renders as a link in notifications, progress messages and prompts. */
const linkPattern = /\[([^\]]+)\]\(((?:https?:\/\/|command:|file:)[^)\s]+)(?: (["'])(.+?)(\3))?\)/i;

describe('displayed text', () => {
  it('does not let a name inject a command link', () => {
    const name = '[details](command:jetstream.removeContext?%7B%22name%22:%22prod%22%7D)';
    assert.match(name, linkPattern);
    for (const sanitize of [sanitizeLine, sanitizeLines])
      assert.doesNotMatch(sanitize(`The backup of ${name} is whole.`), linkPattern);
  });

  it('escapes icon syntax in a name', () => {
    assert.equal(escapeIcons('ORDERS$(x)'), 'ORDERS\\$(x)');
  });
});
