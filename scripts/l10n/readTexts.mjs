import ts from 'typescript';

/**
 * @typedef {object} Texts
 * @property {string[]} messages Messages that `t` and `countOf` look up in the bundle.
 * @property {string[]} problems Problems that prevent translation, each with its file and line.
 */

/**
 * Path of the only source file that may pass a computed message to `t`. It builds messages from counts that the engine
 * formats.
 */
const countFormatterPath = 'src/extension/ui/format.ts';

/**
 * Extracts the translatable strings from a source file of the extension.
 * @param {string} path Path relative to the repository root, with `/` separators.
 * @param {string} source
 * @returns {Texts}
 */
export function readTexts(path, source) {
  const file = ts.createSourceFile(path, source, ts.ScriptTarget.Latest, true);
  /** @type {Texts} */
  const texts = { messages: [], problems: [] };

  /** @type {(node: ts.Node, problem: string) => void} */
  const report = (node, problem) => {
    texts.problems.push(`${path}:${file.getLineAndCharacterOfPosition(node.getStart()).line + 1}: ${problem}`);
  };

  /** @type {(message: ts.Node, values: number) => void} */
  const readMessage = (message, values) => {
    if (ts.isStringLiteralLike(message)) {
      texts.messages.push(message.text);
      if (!hasPlaceholdersFor(message.text, values)) report(message, 'placeholders and values differ');
    } else if (path !== countFormatterPath) {
      report(message, 'the message passed to t is not a string literal');
    }
  };

  /** @type {(noun: ts.Node) => void} */
  const readNoun = (noun) => {
    if (ts.isConditionalExpression(noun)) [noun.whenTrue, noun.whenFalse].forEach(readNoun);
    else if (ts.isStringLiteralLike(noun)) texts.messages.push(`{0} ${noun.text}`, `{0} ${pluralOf(noun.text)}`);
    else report(noun, 'the noun passed to countOf is not a string literal');
  };

  /** @type {(node: ts.Node) => void} */
  const visit = (node) => {
    const calleeName = ts.isCallExpression(node) && ts.isIdentifier(node.expression) ? node.expression.text : undefined;
    const [first, ...others] = ts.isCallExpression(node) ? node.arguments : [];
    if (calleeName === 't' && first !== undefined) {
      readMessage(first, others.length);
      others.forEach(visit);
    } else if (calleeName === 'countOf' && first !== undefined) {
      visit(first);
      others.forEach(readNoun);
    } else if (isUntranslatedHelperImport(node) && path !== countFormatterPath) {
      report(node, `import ${node.getText()} from ui/format`);
    } else {
      if (isProse(node) && !ts.findAncestor(node, isExemptFromTranslation))
        report(node, `${node.getText()} is outside of t`);
      ts.forEachChild(node, visit);
    }
  };

  visit(file);
  return texts;
}

/** @type {(message: string, values: number) => boolean} */
function hasPlaceholdersFor(message, values) {
  const placeholders = new Set([...message.matchAll(/\{(\d+)\}/g)].map(([, index]) => Number(index)));
  return placeholders.size === values && [...placeholders].every((index) => index < values);
}

/** @param {string} noun */
function pluralOf(noun) {
  return `${noun.replace(/(?<=[^aeiou])y$/, 'ie')}s`;
}

/** @param {ts.Node} node */
function isUntranslatedHelperImport(node) {
  if (!ts.isImportSpecifier(node) || !['countOf', 'joinNames'].includes((node.propertyName ?? node.name).text))
    return false;
  return node.parent.parent.parent.moduleSpecifier.getText().includes('/engine');
}

/**
 * Returns whether a string literal looks like prose: it has a word and a space, or is one capitalized word. A single
 * lowercase word is indistinguishable from an ID.
 * @param {ts.Node} node
 */
function isProse(node) {
  if (!ts.isStringLiteralLike(node) && !ts.isTemplateExpression(node)) return false;
  const parts = ts.isTemplateExpression(node)
    ? [node.head, ...node.templateSpans.map(({ literal }) => literal)]
    : [node];
  const text = parts.map((part) => part.text).join('{}');
  const textWithoutIcons = text.replace(/\$\([^)]*\)/g, '');
  return (
    (/[a-z]{2}/i.test(textWithoutIcons) && textWithoutIcons.includes(' ')) ||
    /^[A-Z][a-z-]+[.…:?]?$/.test(textWithoutIcons)
  );
}

/**
 * Returns whether a node is exempt from translation: a type, a menu context value, a programming error, or code with a
 * comment that gives the reason.
 * @param {ts.Node} node
 */
function isExemptFromTranslation(node) {
  if (ts.isSourceFile(node)) return false;
  if (ts.isTypeNode(node) || (ts.isNewExpression(node) && node.expression.getText() === 'Error')) return true;
  const isNamed = ts.isPropertyAssignment(node) || ts.isVariableDeclaration(node) || ts.isFunctionDeclaration(node);
  const name = isNamed ? node.name : ts.isBinaryExpression(node) ? node.left : undefined;
  if (/\bcontextValue(Of)?$/.test(name?.getText() ?? '')) return true;
  return node.getFullText().slice(0, node.getLeadingTriviaWidth()).includes('// Not translated: ');
}
