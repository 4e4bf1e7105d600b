import type { JsonObject } from '../../model';
import { streamFields } from '../fields/fieldOrder';
import { copyMemberIntoText } from './jsonEdits';

/** Adds `stream_name` to the text of a consumer file, as its first field and in the file's style. */
export function withStreamName(text: string, stream: string): string {
  return copyMemberIntoText(text, ['stream_name'], { stream_name: stream }, { stream_name: {} });
}

/** Copies the fields that name the stream from a consumer file into the text that replaces the file. */
export function keepStreamFields(text: string, file: JsonObject): string {
  return streamFields.reduce((edited, field) => copyMemberIntoText(edited, [field], file, { [field]: {} }), text);
}
