import assert from 'node:assert/strict';
import {
  agreeInDialog,
  answerBefore,
  answerGiven,
  askInDialog,
  endWayBack,
  goBack,
  hasWayBack,
  rememberAnswer,
  withWayBack,
} from '../../../src/extension/ui/questions/wayBack';

/** Answers in turn; `<` is the button back, and an empty one closes a dialog. */
class Person {
  /** What they saw: each question, with what they had said there before. */
  readonly seen: string[] = [];

  constructor(private readonly answers: string[]) {}

  ask(question: string): Promise<string> {
    const given = answerGiven(question);
    const answer = typeof given === 'string' ? given : this.say(question);
    if (answer === '<') goBack();
    rememberAnswer(question, answer);
    return Promise.resolve(answer);
  }

  choose(question: string): Promise<string | undefined> {
    return askInDialog(question, () => Promise.resolve(this.say(question) || undefined));
  }

  agree(text: string): Promise<string | undefined> {
    return agreeInDialog(text, () => Promise.resolve(this.say(text) || undefined));
  }

  private say(question: string): string {
    const before = answerBefore(question);
    this.seen.push(typeof before === 'string' ? `${question} ${before}` : question);
    const answer = this.answers.shift();
    assert.ok(answer !== undefined, `nobody answers ${question}`);
    assert.ok(answer !== '<' || hasWayBack(), `no way back from ${question}`);
    return answer;
  }
}

describe('the way back through questions', () => {
  it('leads to the one before, with its answer, and asks none above it again', async () => {
    const person = new Person(['a', 'b', '<', 'B', 'c']);
    const answers = await withWayBack(async () => [
      await person.ask('1'),
      await person.ask('2'),
      await person.ask('3'),
    ]);
    assert.deepEqual(answers, ['a', 'B', 'c']);
    assert.deepEqual(person.seen, ['1', '2', '3', '2 b', '3']);
  });

  it('leads all the way up, and on where another answer leads', async () => {
    const person = new Person(['left', 'b', '<', '<', 'right', 'c']);
    const answer = await withWayBack(async () => {
      if ((await person.ask('where?')) === 'right') return await person.ask('right?');
      return [await person.ask('left?'), await person.ask('further?')];
    });
    assert.equal(answer, 'c');
    assert.deepEqual(person.seen, ['where?', 'left?', 'further?', 'left? b', 'where? left', 'right?']);
  });

  it('is what the closing of a dialog means, which is not shown again for a later question', async () => {
    const person = new Person(['a', '', 'a', '/folder', 'b', '<', 'b', 'c']);
    const answers = await withWayBack(async () => {
      return [await person.ask('1'), await person.choose('folder'), await person.ask('2'), await person.ask('3')];
    });
    assert.deepEqual(answers, ['a', '/folder', 'b', 'c']);
    assert.deepEqual(person.seen, ['1', 'folder', '1 a', 'folder', '2', '3', '2 b', '3']);
  });

  it('leads past a dialog that was agreed to, which is shown again only after another answer', async () => {
    const person = new Person(['a', 'yes', 'b', '<', 'b', '<', '<', 'A', 'yes', 'b', 'c']);
    const answers = await withWayBack(async () => {
      return [await person.ask('1'), await person.agree('sure?'), await person.ask('2'), await person.ask('3')];
    });
    assert.deepEqual(answers, ['A', 'yes', 'b', 'c']);
    assert.deepEqual(person.seen, ['1', 'sure?', '2', '3', '2 b', '3', '2 b', '1 a', 'sure?', '2', '3']);
  });

  it('does not begin with a dialog, which whoever closes it has said no to', async () => {
    const person = new Person(['yes', 'a', '']);
    await withWayBack(async () => {
      await person.agree('sure?');
      assert.equal(hasWayBack(), false);
      await person.ask('1');
      assert.equal(await person.agree('really?'), undefined);
    });
    assert.deepEqual(person.seen, ['sure?', '1', 'really?']);
  });

  it('ends where something was done, and begins anew for questions that follow it', async () => {
    const person = new Person(['a', 'b', 'c', '<', 'd', 'e']);
    await withWayBack(async () => {
      await person.ask('1');
      endWayBack();
      assert.equal(hasWayBack(), false);
      await withWayBack(async () => [await person.ask('2'), await person.ask('3'), await person.ask('4')]);
      assert.equal(hasWayBack(), false);
    });
    assert.deepEqual(person.seen, ['1', '2', '3', '4', '3 c', '4']);
  });
});
