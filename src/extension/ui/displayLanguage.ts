// This module must be imported first, because some strings are translated while their modules load.
import { l10n } from 'vscode';
import { setTranslator } from './l10n';

// Install the translator only if the display language has a bundle. Otherwise VS Code would log a warning for every
// string of every tree item.
if (l10n.bundle !== undefined) setTranslator(l10n.t);
