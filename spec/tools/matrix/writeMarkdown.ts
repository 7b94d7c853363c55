import { writePage } from './resultsFile';

/** `npm run matrix:docs`: writes docs/compatibility.md from the stored results. */
writePage();
