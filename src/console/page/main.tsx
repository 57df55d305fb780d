/** Starts the page. */
import { render } from "preact";
import { followLink } from "./kit/address.ts";
import { App } from "./shell/app.tsx";
import { applyTheme } from "./shell/theme.tsx";

applyTheme();
addEventListener("click", followLink);
const root = document.getElementById("app");
root?.replaceChildren();
if (root !== null) render(<App />, root);
