import assert from 'node:assert/strict';
import { editKeepingComments } from '../../../../src/engine/config/text/editKeepingComments';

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

  it('does not start a comment of several lines inside another comment at the end of the text', () => {
    assert.equal(
      editKeepingComments('{ "a": 1 // A\n} /* B\n */', () => '{}'),
      ' /* B\n */\n{} // A',
    );
  });
});
