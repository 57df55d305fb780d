/** VitePress's own theme, with the console's colour and with diagrams. */
import type { Theme } from "vitepress";
import DefaultTheme from "vitepress/theme";
import { MermaidDiagram } from "./mermaid-diagram.ts";
import "./style.css";

// oxlint-disable-next-line eslint-js/no-restricted-syntax -- VitePress reads the default export
export default {
  extends: DefaultTheme,
  enhanceApp: ({ app }) => void app.component("MermaidDiagram", MermaidDiagram),
} satisfies Theme;
