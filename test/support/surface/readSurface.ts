import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import ts from 'typescript';
import { commandTable, listAcceptedFlags, type CommandName } from '../../../src/cli/commandTable';
import { flags, type Flag } from '../../../src/cli/flags';
import { exitCodes } from '../../../src/engine';
import { repositoryRoot } from '../servers/tools';
import type { Definitions, Schema } from './schema';
import { SchemaBuilder } from './schemaBuilder';
import type { Surface } from './surface';

interface Contributions {
  commands: { command: string }[];
  views: Record<string, { id: string }[]>;
  configuration: { properties: Record<string, Schema> };
  taskDefinitions: (Schema & { type: string })[];
  languageModelTools: { name: string; toolReferenceName: string; inputSchema: Schema }[];
}

/** Reads the public interface of this checkout from its `package.json`, its types and the tool's command table. */
export function readSurface(): Surface {
  const contributed = readContributions(repositoryRoot);
  const typed = readTypes(repositoryRoot);
  const exits = Object.entries(exitCodes).map(([status, code]) => `exit code ${code} for ${status}`);
  return {
    names: [...contributed.names, ...typed.names, ...exits].sort(),
    inputs: { ...contributed.inputs, ...typed.inputs, ...readCommandLines() },
    outputs: typed.outputs,
    definitions: typed.definitions,
  };
}

/** Describes each command of the tool as an object whose properties are its arguments and flags. */
function readCommandLines(): Record<string, Schema> {
  const inputs: Record<string, Schema> = {};
  for (const command of Object.keys(commandTable) as CommandName[]) {
    const properties: Record<string, Schema> = {};
    const required: string[] = [];
    const positionals: readonly string[] = commandTable[command].arguments;
    for (const argument of positionals) {
      const name = argument.slice(1, -1);
      properties[name] = { type: 'string' };
      if (argument.startsWith('<')) required.push(name);
    }
    for (const name of listAcceptedFlags(command)) {
      const { type, multiple, short, choices }: Flag = flags[name];
      const value: Schema = { type, ...(choices && { enum: [...choices] }) };
      properties[`--${name}`] = multiple ? { anyOf: [value, { type: 'array', items: value }] } : value;
      if (short !== undefined) properties[`-${short}`] = value;
    }
    inputs[`CLI ${command}`] = { type: 'object', properties, required };
  }
  return inputs;
}

function readContributions(root: string): Pick<Surface, 'names' | 'inputs'> {
  const text = readFileSync(join(root, 'package.json'), 'utf8');
  const omitDescriptions = (key: string, value: unknown) =>
    /^(description|markdownDescription|enumDescriptions)$/.test(key) ? undefined : value;
  const { contributes } = JSON.parse(text, omitDescriptions) as { contributes: Contributions };
  const { commands, views, configuration, taskDefinitions, languageModelTools } = contributes;
  const inputs: Record<string, Schema> = {};
  for (const [key, schema] of Object.entries(configuration.properties)) inputs[`setting ${key}`] = schema;
  for (const task of taskDefinitions) inputs[`task ${task.type}`] = { ...task, type: 'object' };
  for (const { name, inputSchema } of languageModelTools) inputs[`chat tool ${name}`] = inputSchema;
  const names = [
    ...commands.map(({ command }) => `command ${command}`),
    ...Object.values(views).flatMap((container) => container.map(({ id }) => `view ${id}`)),
    ...languageModelTools.map(({ toolReferenceName }) => `chat reference ${toolReferenceName}`),
  ];
  return { names, inputs };
}

function readTypes(root: string): Surface {
  // The compiler's declarations have the same types as the source, and are much faster to read.
  const apiFile = join(root, 'out', 'src', 'extension', 'api.d.ts');
  const outputFile = join(root, 'out', 'src', 'cli', 'output.d.ts');
  const base: unknown = JSON.parse(readFileSync(join(root, 'tsconfig.base.json'), 'utf8'));
  const program = ts.createProgram([apiFile, outputFile], ts.parseJsonConfigFileContent(base, ts.sys, root).options);
  const checker = program.getTypeChecker();
  const exportsOf = (file: string) =>
    checker.getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(file)!)!);
  const exportedType = (file: string, name: string) => {
    const symbol = exportsOf(file).find((each) => each.name === name);
    assert.ok(symbol, `${file} does not export ${name}`);
    return checker.getDeclaredTypeOfSymbol(symbol);
  };

  const builder = new SchemaBuilder(checker);
  const inputs: Definitions = {};
  const outputs: Definitions = {
    'API error': builder.build(exportedType(apiFile, 'BackupError')),
    'CLI --json': builder.build(exportedType(outputFile, 'Outcome')),
  };
  for (const method of exportedType(apiFile, 'JetStreamBackupApi').getProperties()) {
    const signature = checker.getTypeOfSymbol(method).getCallSignatures()[0]!;
    inputs[`options ${method.name}`] = builder.build(checker.getTypeOfSymbol(signature.parameters[0]!));
    outputs[`result ${method.name}`] = builder.build(checker.getAwaitedType(signature.getReturnType())!);
  }
  const names = exportsOf(apiFile).map(({ name }) => `type ${name}`);
  return { names, inputs, outputs, definitions: builder.definitions };
}
