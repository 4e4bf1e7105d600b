import assert from 'node:assert/strict';
import { Row } from '../../../src/extension/views/row';

/** A row whose description is an age and whose tooltip text can be changed. */
class AgingRow extends Row {
  tooltipText = 'n1';

  constructor(private age: string) {
    super(undefined);
  }

  override item(): ReturnType<Row['item']> {
    return { label: 'ORDERS', description: this.age };
  }

  override tooltip(): ReturnType<Row['tooltip']> {
    return { value: this.tooltipText } as ReturnType<Row['tooltip']>;
  }

  setAge(age: string): void {
    this.age = age;
  }

  refresh(): boolean {
    return this.applyAndCheckChanged(() => undefined);
  }
}

describe('Row', () => {
  it('becomes outdated when the passage of time changes its text', () => {
    const row = new AgingRow('just now');
    row.renderItem();
    assert.deepEqual([row.refresh(), row.isOutdated], [false, false]);
    row.setAge('1 min ago');
    assert.deepEqual([row.refresh(), row.isOutdated], [false, true]);
    row.renderItem();
    assert.deepEqual([row.refresh(), row.isOutdated], [false, false]);
  });

  it('is rendered again for a changed tooltip only after the user has had time to read the previous tooltip', () => {
    const row = new AgingRow('just now');
    row.renderItem();
    row.resolveTooltip(-Infinity);
    assert.equal(row.refresh(), false);
    row.tooltipText = 'n2';
    assert.equal(row.refresh(), true);
    row.renderItem();
    row.resolveTooltip();
    row.tooltipText = 'n3';
    assert.equal(row.refresh(), false);
  });
});
