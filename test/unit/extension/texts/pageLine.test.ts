import assert from 'node:assert/strict';
import { redact } from '../../../../src/engine/helpers';
import {
  arrangeButtons,
  findButtonAt,
  layOutLine,
  styleInformation,
  type PageButton,
} from '../../../../src/extension/editors/page/pageLine';

const createButton = (title: string): PageButton => ({ title, command: 'jetstream.applyPlan', targets: [] });

describe('the lines of a page', () => {
  it('have no button at the columns that a click in the margin, a gap or the empty space produces', () => {
    const line = layOutLine({ indent: 0, buttons: [createButton('A'), createButton('B')] });
    assert.equal(line.text, ' A   B ');
    const titles = Array.from({ length: 8 }, (_, column) => findButtonAt(line, column)?.title ?? '-');
    assert.equal(titles.join(''), '-AA--BB-');
  });

  it('have no button in text that looks like one', () => {
    assert.equal(findButtonAt(layOutLine(' Apply (1) '), 3), undefined);
  });

  it('position each button after secrets are redacted and line breaks are escaped', () => {
    const { text, buttons = [] } = layOutLine(
      { indent: 2, buttons: ['token=abcdef', 'A\nB'].map(createButton) },
      redact,
    );
    assert.deepEqual(
      buttons.map(({ start, end }) => text.slice(start, end)),
      [' token=… ', ' A\\u000aB '],
    );
  });

  it('wrap buttons that do not fit a narrow editor', () => {
    const lines = arrangeButtons(['a'.repeat(20), 'b'.repeat(20), 'c'.repeat(20)].map(createButton));
    assert.deepEqual(
      lines.map((line) => layOutLine(line).buttons?.length),
      [2, undefined, 1],
    );
  });

  it('mark only the headings of stream details', () => {
    const lines = styleInformation(['State:', '', 'a-long-label: 1', '     Bytes: 2', '', 'Consumers: none']);
    assert.deepEqual(
      lines.flatMap(({ text, style }) => (style === 'heading' ? text : [])),
      ['State:', 'Consumers: none'],
    );
  });
});
