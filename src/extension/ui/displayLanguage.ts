// Imported before all else: some texts are worded while their modules are read.
import { l10n } from 'vscode';
import { translateBy } from './l10n';

// In a language that has no bundle VS Code would log a warning for each text of each row.
if (l10n.bundle !== undefined) translateBy(l10n.t);
