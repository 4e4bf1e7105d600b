import assert from 'node:assert/strict';
import { editKeepingComments } from '../../../../src/engine/config/text/editKeepingComments';
import { withoutComments } from '../../../../src/engine/config/text/parseIgnoringComments';

const commented = `# The shop's orders.
{
  /* Reviewed
     by the team. */
  "name": "A", // Never rename it.
  "description": "See https://example.com/* # a */",
  "subjects": [
    // Europe
    "eu.>",
    "us.>" /* America */
  ],
  # Raised for the sale.
  "max_msgs": 5 // One day.
}
// The end.`;

const parse = (text: string) => JSON.parse(text) as object;

describe('editKeepingComments', () => {
  for (const [title, lineEnd] of Object.entries({ LF: '\n', CRLF: '\r\n' })) {
    it(`changes only the edited values of a text with ${title} line endings`, () => {
      const text = commented.replaceAll('\n', lineEnd);
      const edit = (json: string) => json.replace(': 5', ': 7000').replace('"A"', '"LONGER"');
      assert.equal(
        editKeepingComments(text, (json) => (parse(json), edit(json))),
        edit(text),
      );
    });
  }

  it('keeps a comment with its element if another one is inserted before it', () => {
    const edited = editKeepingComments(commented, (json) => json.replace('[\n', '[\n    "asia.>",\n'));
    assert.ok(edited.includes('"asia.>",\n    // Europe\n    "eu.>",\n    "us.>" /* America */'), edited);
  });

  it('keeps every comment if the edit removes their values and lines', () => {
    const text = commented.replace('"eu.>",', '"eu.>", /* Two\n lines. */');
    const edited = editKeepingComments(text, () => '{ "name": "A" }\n');
    assert.deepEqual(parse(withoutComments(edited)), { name: 'A' });
    for (const word of ['shop', 'team', 'rename', 'Europe', 'lines', 'America', 'sale', 'day', 'end'])
      assert.ok(edited.includes(word), `${word} is missing in ${edited}`);
  });
});
