/** The former place of `eventually`. New tests import it from `test/support/`. */
export { eventually } from "../../support/eventually.ts";
