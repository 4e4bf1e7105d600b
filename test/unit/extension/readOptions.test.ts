import assert from 'node:assert/strict';
import { BackupError, type ErrorCode } from '../../../src/engine';
import { readStreamNamesOption } from '../../../src/extension/commands/options/backupOptions';
import {
  readBooleanOption,
  readOptionalInteger,
  readOptionalStrings,
  checkOptionNames,
  readRequiredString,
} from '../../../src/extension/commands/options/readOptions';

function isOptionError(code: ErrorCode, option: string): (error: unknown) => boolean {
  return (error) => error instanceof BackupError && error.code === code && error.option === option;
}

describe('reading an options object', () => {
  it('throws an error that names the option if it is missing or has the wrong type', () => {
    assert.equal(readRequiredString({ context: 'prod' }, 'context'), 'prod');
    assert.throws(() => readRequiredString({}, 'context'), isOptionError('invalidOption', 'context'));
    assert.throws(() => readRequiredString({ context: '' }, 'context'), isOptionError('invalidOption', 'context'));
    assert.throws(() => readRequiredString({ context: 7 }, 'context'), isOptionError('invalidOption', 'context'));
    assert.throws(() => readBooleanOption({ data: 'yes' }, 'data', false), isOptionError('invalidOption', 'data'));
    assert.equal(readBooleanOption({}, 'data', true), true);
  });

  it('throws an error that names the option if it contains an invalid stream name', () => {
    assert.deepEqual(readStreamNamesOption({ stream: 'A' }, 'stream'), ['A']);
    assert.throws(() => readStreamNamesOption({ stream: 'A B' }, 'stream'), isOptionError('invalidOption', 'stream'));
    assert.throws(
      () => readStreamNamesOption({ streams: ['A', 'B.C'] }, 'streams'),
      isOptionError('invalidOption', 'streams'),
    );
  });

  it('accepts a single string as a list with one item', () => {
    assert.deepEqual(readOptionalStrings({ streams: 'A' }, 'streams'), ['A']);
    assert.deepEqual(readOptionalStrings({ streams: ['A', 'B'] }, 'streams'), ['A', 'B']);
    assert.equal(readOptionalStrings({}, 'streams'), undefined);
    for (const streams of [[], [''], ['A', 1], null]) {
      assert.throws(() => readOptionalStrings({ streams }, 'streams'), isOptionError('invalidOption', 'streams'));
    }
  });

  it('accepts only integers within the bounds', () => {
    const bounds = { min: 1, max: 10 };
    assert.equal(readOptionalInteger({ size: 10 }, 'size', bounds), 10);
    for (const size of [0, 11, 1.5, '3', NaN]) {
      assert.throws(() => readOptionalInteger({ size }, 'size', bounds), isOptionError('invalidOption', 'size'));
    }
  });

  it('rejects a misspelled option', () => {
    checkOptionNames({ context: 'prod', token: {}, later: undefined }, ['context']);
    assert.throws(() => checkOptionNames({ stream: 'A' }, ['streams']), isOptionError('invalidOption', 'stream'));
  });
});
