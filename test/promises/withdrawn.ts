/**
 * What the previous release offered, and this one does not. Each pattern matches lines of a failing
 * test of that offer, and has an upgrade step in the changelog. A release empties the table.
 */
export const WITHDRAWN: Readonly<Record<string, readonly RegExp[]>> = {};
