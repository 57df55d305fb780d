#!/usr/bin/env node
/** The plugin for kubectl. It is the same program, which looks at the name of its first file. */
import "./start.ts";
