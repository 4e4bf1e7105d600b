import { TabInputText, TabInputTextDiff, window, type Tab, type Uri } from 'vscode';

/** Returns the tabs in all groups that show a document, either directly or as the right side of a diff. */
export function tabsOf(uri: Uri): Tab[] {
  return window.tabGroups.all.flatMap(({ tabs }) => tabs.filter(({ input }) => showsUri(input, uri)));
}

function showsUri(input: unknown, uri: Uri): boolean {
  if (input instanceof TabInputText) return input.uri.toString() === uri.toString();
  return input instanceof TabInputTextDiff && input.modified.toString() === uri.toString();
}
