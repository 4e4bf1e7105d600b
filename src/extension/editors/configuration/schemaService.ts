import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import {
  CompletionItem,
  CompletionItemKind,
  Diagnostic,
  DiagnosticSeverity,
  Hover,
  Range,
  SnippetString,
  type Position,
  type TextDocument,
} from 'vscode';
import * as json from 'vscode-json-languageservice';
import { detectConfigurationKind } from '../../../engine';
import { t } from '../../ui/l10n';
import { SanitizedMarkdownString } from '../../ui/markdown';

/** Applies the stream and consumer schemas to a document, with the library that VS Code's JSON support is built on. */
export class SchemaService {
  private constructor(private readonly service: json.LanguageService) {}

  static async load(schemaFolder: string): Promise<SchemaService> {
    const schemas = ['stream', 'consumer'].map(async (kind) => ({
      uri: `jetstream:/${kind}.schema.json`,
      fileMatch: [`${kind}.json`],
      // eslint-disable-next-line no-restricted-syntax -- the file is ours, and the library cannot use bigint limits
      schema: JSON.parse(await readFile(join(schemaFolder, `${kind}.schema.json`), 'utf8')) as json.JSONSchema,
    }));
    // Without a request service, the library never downloads a schema that a file names.
    const service = json.getLanguageService({ clientCapabilities: json.ClientCapabilities.LATEST });
    service.configure({ schemas: await Promise.all(schemas) });
    return new SchemaService(service);
  }

  async validate(document: TextDocument): Promise<Diagnostic[]> {
    const { text, tree } = this.parse(document);
    return (await this.service.doValidation(text, tree))
      .filter(isSchemaViolation)
      .map(({ range, message }) => new Diagnostic(toRange(range), textOf(message), DiagnosticSeverity.Warning));
  }

  async describe(document: TextDocument, position: Position): Promise<Hover | undefined> {
    const { text, tree } = this.parse(document);
    const hover = await this.service.doHover(text, position, tree);
    if (hover === null) return undefined;
    const contents = [hover.contents].flat().map((each) => new SanitizedMarkdownString(textOf(each)));
    return new Hover(contents, hover.range && toRange(hover.range));
  }

  /** Completes an empty file with a template, and offers the fields of both kinds until the file has one of them. */
  async complete(document: TextDocument, position: Position): Promise<CompletionItem[]> {
    if (document.getText().trim() === '') return createTemplates();
    const items = new Map<string, CompletionItem>();
    for (const defaultKind of ['consumer', 'stream']) {
      const { text, tree } = this.parse(document, defaultKind);
      for (const item of (await this.service.doComplete(text, position, tree))?.items ?? [])
        items.set(item.label, toCompletionItem(item));
    }
    return [...items.values()];
  }

  /** Parses a document under the name that selects the schema for its contents. */
  private parse(document: TextDocument, defaultKind = 'stream'): { text: json.TextDocument; tree: json.JSONDocument } {
    const content = document.getText();
    // A file with fields of both kinds has a misplaced field, which the likelier schema reports.
    const kind =
      detectConfigurationKind(content) ?? (/"(durable_name|ack_policy)"/.test(content) ? 'consumer' : defaultKind);
    const text = json.TextDocument.create(`jetstream:/${kind}.json`, 'json', document.version, content);
    return { text, tree: this.service.parseJSONDocument(text) };
  }
}

function createTemplates(): CompletionItem[] {
  const templates = [
    {
      label: t('NATS stream'),
      fields: { name: '${1:${TM_FILENAME_BASE/(.*)/${1:/upcase}/}}', subjects: ['${2:$TM_FILENAME_BASE.>}'] },
    },
    {
      label: t('NATS consumer'),
      fields: { stream_name: '$1', durable_name: '${2:$TM_FILENAME_BASE}', ack_policy: 'explicit' },
    },
  ];
  return templates.map(({ label, fields }) => {
    const item = new CompletionItem(label, CompletionItemKind.Snippet);
    item.insertText = new SnippetString(JSON.stringify(fields, undefined, '\t'));
    return item;
  });
}

/** Returns false for syntax errors and for problems with a file's own `$schema`, which VS Code already reports. */
function isSchemaViolation({ code }: json.Diagnostic): boolean {
  const schemaCodes: unknown[] = [undefined, json.ErrorCode.EnumValueMismatch, json.ErrorCode.Deprecated];
  return schemaCodes.includes(code);
}

function toCompletionItem({ label, kind, documentation, filterText, textEdit }: json.CompletionItem): CompletionItem {
  const isField = kind === json.CompletionItemKind.Property;
  const item = new CompletionItem(label, isField ? CompletionItemKind.Property : CompletionItemKind.Value);
  if (documentation !== undefined) item.documentation = new SanitizedMarkdownString(textOf(documentation));
  if (filterText !== undefined) item.filterText = filterText;
  if (textEdit !== undefined && 'range' in textEdit) {
    item.insertText = new SnippetString(textEdit.newText);
    item.range = toRange(textEdit.range);
  }
  return item;
}

function toRange({ start, end }: json.Range): Range {
  return new Range(start.line, start.character, end.line, end.character);
}

function textOf(content: string | { value: string }): string {
  return typeof content === 'string' ? content : content.value;
}
