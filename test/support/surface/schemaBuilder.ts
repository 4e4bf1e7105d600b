import ts from 'typescript';
import type { Definitions, Schema } from './schema';

/** Converts TypeScript types to schemas. Named types become definitions, so recursive types are supported. */
export class SchemaBuilder {
  readonly definitions: Definitions = {};
  private readonly definitionNames = new Map<ts.Type, string>();

  constructor(private readonly checker: ts.TypeChecker) {}

  build(type: ts.Type): Schema {
    if (type.isUnion()) {
      return type.aliasSymbol ? { $ref: this.define(type, type.aliasSymbol.name) } : this.buildUnion(type.types);
    }
    if (type.flags & (ts.TypeFlags.Any | ts.TypeFlags.Unknown)) return {};
    if (type.isStringLiteral() || type.isNumberLiteral()) return { type: typeof type.value, enum: [type.value] };
    const text = this.checker.typeToString(type);
    if (type.flags & ts.TypeFlags.BooleanLiteral) return { type: 'boolean', enum: [text === 'true'] };
    // The tool prints a command as its line.
    if (type.flags & ts.TypeFlags.StringLike || text === 'ShellCommand') return { type: 'string' };
    if (type.flags & ts.TypeFlags.VoidLike) return { type: 'undefined' };
    if (type.flags & ts.TypeFlags.NonPrimitive) return { type: 'object' };
    if (!(type.flags & ts.TypeFlags.StructuredType)) return { type: text };
    if (type.getCallSignatures().length > 0) return { type: 'function' };
    const element = this.checker.isArrayLikeType(type) ? type.getNumberIndexType() : undefined;
    if (element !== undefined) return { type: 'array', items: this.build(element) };
    return /^\w+(<.*>)?$/.test(text) ? { $ref: this.define(type, text) } : this.buildObject(type);
  }

  /**
   * Builds the schema of a union. Merges the literals of each type into one `enum`, which keeps the recorded surface
   * short.
   */
  private buildUnion(types: readonly ts.Type[]): Schema {
    const members: Schema[] = [];
    for (const member of types.map((type) => this.build(type))) {
      const literals = members.find((each) => each.type === member.type && each.enum)?.enum;
      if (literals && member.enum) literals.push(...member.enum);
      else members.push(member);
    }
    const anyOf = members.map((each) =>
      each.type === 'boolean' && each.enum?.length === 2 ? { type: 'boolean' } : each,
    );
    return anyOf.length === 1 ? anyOf[0]! : { anyOf };
  }

  private define(type: ts.Type, typeName: string): string {
    let name = this.definitionNames.get(type);
    if (name !== undefined) return name;
    name = typeName in this.definitions ? `${typeName} ${this.definitionNames.size}` : typeName;
    this.definitionNames.set(type, name);
    // Reserves the name while the members are converted.
    this.definitions[name] = {};
    this.definitions[name] = type.isUnion() ? this.buildUnion(type.types) : this.buildObject(type);
    return name;
  }

  private buildObject(type: ts.Type): Schema {
    const properties: Record<string, Schema> = {};
    const required: string[] = [];
    for (const property of type.getProperties()) {
      const declared = this.checker.getTypeOfSymbol(property);
      const isOptional = (property.flags & ts.SymbolFlags.Optional) !== 0;
      if (!isOptional) required.push(property.name);
      properties[property.name] =
        isOptional && declared.isUnion()
          ? this.buildUnion(declared.types.filter(({ flags }) => !(flags & ts.TypeFlags.Undefined)))
          : this.build(declared);
    }
    const indexType = type.getStringIndexType();
    return { type: 'object', properties, required, ...(indexType && { additionalProperties: this.build(indexType) }) };
  }
}
