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

/** A user who gives scripted answers in order. `<` presses the Back button, and an empty answer dismisses a dialog. */
class Person {
  /** Prompts that were shown, each followed by its previous answer if there was one. */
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

describe('back navigation in prompts', () => {
  it('returns to the previous prompt with its answer, without repeating earlier prompts', async () => {
    const person = new Person(['a', 'b', '<', 'B', 'c']);
    const answers = await withWayBack(async () => [
      await person.ask('1'),
      await person.ask('2'),
      await person.ask('3'),
    ]);
    assert.deepEqual(answers, ['a', 'B', 'c']);
    assert.deepEqual(person.seen, ['1', '2', '3', '2 b', '3']);
  });

  it('returns to the first prompt and follows a different branch for a different answer', async () => {
    const person = new Person(['left', 'b', '<', '<', 'right', 'c']);
    const answer = await withWayBack(async () => {
      if ((await person.ask('where?')) === 'right') return await person.ask('right?');
      return [await person.ask('left?'), await person.ask('further?')];
    });
    assert.equal(answer, 'c');
    assert.deepEqual(person.seen, ['where?', 'left?', 'further?', 'left? b', 'where? left', 'right?']);
  });

  it('goes back when a dialog is dismissed, and does not reopen a completed dialog when going back from a later prompt', async () => {
    const person = new Person(['a', '', 'a', '/folder', 'b', '<', 'b', 'c']);
    const answers = await withWayBack(async () => {
      return [await person.ask('1'), await person.choose('folder'), await person.ask('2'), await person.ask('3')];
    });
    assert.deepEqual(answers, ['a', '/folder', 'b', 'c']);
    assert.deepEqual(person.seen, ['1', 'folder', '1 a', 'folder', '2', '3', '2 b', '3']);
  });

  it('skips a confirmed dialog, and shows it again only if an earlier answer changes', async () => {
    const person = new Person(['a', 'yes', 'b', '<', 'b', '<', '<', 'A', 'yes', 'b', 'c']);
    const answers = await withWayBack(async () => {
      return [await person.ask('1'), await person.agree('sure?'), await person.ask('2'), await person.ask('3')];
    });
    assert.deepEqual(answers, ['A', 'yes', 'b', 'c']);
    assert.deepEqual(person.seen, ['1', 'sure?', '2', '3', '2 b', '3', '2 b', '1 a', 'sure?', '2', '3']);
  });

  it('does not return to an initial confirmation, and treats a dismissed confirmation as declined', async () => {
    const person = new Person(['yes', 'a', '']);
    await withWayBack(async () => {
      await person.agree('sure?');
      assert.equal(hasWayBack(), false);
      await person.ask('1');
      assert.equal(await person.agree('really?'), undefined);
    });
    assert.deepEqual(person.seen, ['sure?', '1', 'really?']);
  });

  it('cannot go back past a completed action, and starts a new history for later prompts', async () => {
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
