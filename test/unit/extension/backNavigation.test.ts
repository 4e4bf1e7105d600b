import assert from 'node:assert/strict';
import {
  confirmInDialog,
  getPreviousAnswer,
  takeReplayedAnswer,
  askInDialog,
  endBackNavigation,
  goBack,
  canGoBack,
  rememberAnswer,
  withBackNavigation,
} from '../../../src/extension/ui/questions/backNavigation';

/** A user who gives scripted answers in order. `<` presses the Back button, and an empty answer dismisses a dialog. */
class ScriptedUser {
  /** Prompts that were shown, each followed by its previous answer if there was one. */
  readonly shownPrompts: string[] = [];

  constructor(private readonly answers: string[]) {}

  ask(question: string): Promise<string> {
    const replayed = takeReplayedAnswer(question);
    const answer = typeof replayed === 'string' ? replayed : this.nextAnswer(question);
    if (answer === '<') goBack();
    rememberAnswer(question, answer);
    return Promise.resolve(answer);
  }

  choose(question: string): Promise<string | undefined> {
    return askInDialog(question, () => Promise.resolve(this.nextAnswer(question) || undefined));
  }

  confirm(text: string): Promise<string | undefined> {
    return confirmInDialog(text, () => Promise.resolve(this.nextAnswer(text) || undefined));
  }

  private nextAnswer(question: string): string {
    const before = getPreviousAnswer(question);
    this.shownPrompts.push(typeof before === 'string' ? `${question} ${before}` : question);
    const answer = this.answers.shift();
    assert.ok(answer !== undefined, `no scripted answer for ${question}`);
    assert.ok(answer !== '<' || canGoBack(), `no Back button at ${question}`);
    return answer;
  }
}

describe('back navigation in prompts', () => {
  it('returns to the previous prompt with its answer, without repeating earlier prompts', async () => {
    const user = new ScriptedUser(['a', 'b', '<', 'B', 'c']);
    const answers = await withBackNavigation(async () => [
      await user.ask('1'),
      await user.ask('2'),
      await user.ask('3'),
    ]);
    assert.deepEqual(answers, ['a', 'B', 'c']);
    assert.deepEqual(user.shownPrompts, ['1', '2', '3', '2 b', '3']);
  });

  it('returns to the first prompt and follows a different branch for a different answer', async () => {
    const user = new ScriptedUser(['left', 'b', '<', '<', 'right', 'c']);
    const answer = await withBackNavigation(async () => {
      if ((await user.ask('where?')) === 'right') return await user.ask('right?');
      return [await user.ask('left?'), await user.ask('further?')];
    });
    assert.equal(answer, 'c');
    assert.deepEqual(user.shownPrompts, ['where?', 'left?', 'further?', 'left? b', 'where? left', 'right?']);
  });

  it('goes back when a dialog is dismissed, and does not reopen a completed dialog when going back from a later prompt', async () => {
    const user = new ScriptedUser(['a', '', 'a', '/folder', 'b', '<', 'b', 'c']);
    const answers = await withBackNavigation(async () => {
      return [await user.ask('1'), await user.choose('folder'), await user.ask('2'), await user.ask('3')];
    });
    assert.deepEqual(answers, ['a', '/folder', 'b', 'c']);
    assert.deepEqual(user.shownPrompts, ['1', 'folder', '1 a', 'folder', '2', '3', '2 b', '3']);
  });

  it('skips a confirmed dialog when going back, and shows it again only if an earlier answer changes', async () => {
    const user = new ScriptedUser(['a', 'yes', 'b', '<', 'b', '<', '<', 'A', 'yes', 'b', 'c']);
    const answers = await withBackNavigation(async () => {
      return [await user.ask('1'), await user.confirm('sure?'), await user.ask('2'), await user.ask('3')];
    });
    assert.deepEqual(answers, ['A', 'yes', 'b', 'c']);
    assert.deepEqual(user.shownPrompts, ['1', 'sure?', '2', '3', '2 b', '3', '2 b', '1 a', 'sure?', '2', '3']);
  });

  it('does not return to an initial confirmation, and treats a dismissed confirmation as declined', async () => {
    const user = new ScriptedUser(['yes', 'a', '']);
    await withBackNavigation(async () => {
      await user.confirm('sure?');
      assert.equal(canGoBack(), false);
      await user.ask('1');
      assert.equal(await user.confirm('really?'), undefined);
    });
    assert.deepEqual(user.shownPrompts, ['sure?', '1', 'really?']);
  });

  it('cannot go back past a completed action, and starts a new history for later prompts', async () => {
    const user = new ScriptedUser(['a', 'b', 'c', '<', 'd', 'e']);
    await withBackNavigation(async () => {
      await user.ask('1');
      endBackNavigation();
      assert.equal(canGoBack(), false);
      await withBackNavigation(async () => [await user.ask('2'), await user.ask('3'), await user.ask('4')]);
      assert.equal(canGoBack(), false);
    });
    assert.deepEqual(user.shownPrompts, ['1', '2', '3', '4', '3 c', '4']);
  });
});
