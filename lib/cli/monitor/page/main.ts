import { Page } from './Page';
import { focusSearchAtShortcut } from './parts/search';

new Page(document.body);
document.addEventListener('keydown', focusSearchAtShortcut);
