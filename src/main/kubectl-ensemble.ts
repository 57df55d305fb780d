#!/usr/bin/env node
/** The kubectl plugin: the same program, which dispatches on the name of its entry file. */
import "./start.ts";
