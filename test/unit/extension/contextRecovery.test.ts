import assert from 'node:assert/strict';
import { ContextRecovery } from '../../../src/extension/services/recovery/contextRecovery';
import { createTopology } from '../jobs/recovery/pictures';

describe('the closed streams of a shown assessment', () => {
  /** Each assessment finds the next list of closed streams. `shown` gets the names in each published report. */
  function observe(...closedByAssessment: string[][]) {
    const window = { isChanging: false };
    const shown: string[][] = [];
    const assess = () => {
      const closedStreams = (closedByAssessment.shift() ?? assert.fail()).map((name) => ({ name, text: '' }));
      return Promise.resolve({ ...createTopology('n1'), streams: [], closedStreams });
    };
    const onChange = (isSignificant: boolean) => {
      if (isSignificant) shown.push(recovery.shown.report?.closedStreams?.map(({ name }) => name) ?? []);
    };
    const recovery: ContextRecovery = new ContextRecovery('test', assess, onChange, () => window.isChanging);
    return { recovery, window, shown };
  }

  it('include a new one only after the run of this window has ended', async () => {
    const { recovery, window, shown } = observe(['OLD'], ['NEW', 'OLD'], ['NEW', 'OLD']);
    for (const isChanging of [false, true, false]) {
      window.isChanging = isChanging;
      await recovery.refresh();
    }
    assert.deepEqual(shown, [['OLD'], ['OLD'], ['NEW', 'OLD']]);
  });

  it('omit one that was read before the end of a run requested another assessment', async () => {
    const { recovery, shown } = observe(['REPLACED'], ['KILLED']);
    await Promise.all([recovery.refresh(), recovery.refresh()]);
    assert.deepEqual(shown, [[], ['KILLED']]);
  });
});
