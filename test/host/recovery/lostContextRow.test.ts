import assert from 'node:assert/strict';
import type { ThemeIcon } from 'vscode';
import { BackupError, type ContextEntry } from '../../../src/engine';
import type { ConnectionState } from '../../../src/extension/services/contexts/sharedConnection';
import { ContextRow } from '../../../src/extension/views/contexts/contextRow';
import type { RowServices } from '../../../src/extension/views/contexts/rowServices';
import { tooltipOf } from '../../support/vscode/trees/rowText';

describe('the row of a context with an open data loss @quick', () => {
  function createRow(state: ConnectionState): ContextRow {
    const services = {
      connections: { stateOf: () => state, guard: { protectionOf: () => 'none' } },
      losses: { of: () => new Map([['A', { name: 'A' }]]) },
    };
    const entry = { name: 'shop', file: { url: 'nats.example.com' } };
    return new ContextRow(entry as ContextEntry, services as unknown as RowServices);
  }

  it('shows a broken connection instead of the outdated count, which stays in the tooltip', () => {
    const error = new BackupError('connectionLost', 'Lost.');
    const states: ConnectionState[] = [
      { kind: 'connected' },
      { kind: 'disconnected', error },
      { kind: 'failed', error },
    ];
    const items = states.map((state) => createRow(state).item());
    assert.deepEqual(
      items.map(({ description, iconPath }) => [description, (iconPath as ThemeIcon).id]),
      [
        ['1 stream lost data', 'error'],
        ['connection lost', 'debug-disconnect'],
        ['not connected', 'debug-disconnect'],
      ],
    );
    assert.match(tooltipOf(createRow({ kind: 'failed', error })), /Last check: 1 stream lost data/);
  });
});
