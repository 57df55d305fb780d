/** The handlers for the calls of the Locks and queues page. */
import { recognize, type Shape } from "../../recipes/index.ts";
import type { InputOf } from "../api/call.ts";
import type { RecipeList, RecipeView, recipeCalls } from "../api/recipes.ts";
import type { Context, Handlers } from "../handler.ts";
import { NodeWatcher } from "../tree/node-watcher.ts";
import { Listings } from "../tree/listings.ts";
import { readLive, type Following } from "./readers.ts";
import { Scans } from "./scans.ts";
import { startOfPage, viewRecipe, type Rows } from "./view-recipe.ts";

/** The length of a page of any list. */
const RECIPE_ROWS = 25;
/** How late a new contender or item may show. */
const LISTING_AGE_MS_MAX = 1000;
const SHORT_LISTING_MAX = 1000;
const SUMMARY = { active: { from: 0, count: 1 }, waiting: { from: 0, count: 0 } };

export const recipeHandlers: Handlers<typeof recipeCalls> = { followRecipes, followRecipe };

function followRecipes(
  { path, filter, from: wanted }: InputOf<typeof recipeCalls.followRecipes>,
  context: Context,
): AsyncIterable<RecipeList | null> {
  const scans = context.ensemble.part(Scans);
  const listings = context.ensemble.part(Listings);
  const text = filter.toLowerCase();
  return NodeWatcher.follow(context, async (watcher, client) => {
    if ((await watcher.stat(path, Infinity)) === null) return null;
    const { shapes, progress: scan } = scans.get(client, path);
    const matches = shapes.filter((shape) => shape.path.toLowerCase().includes(text));
    const from = startOfPage({ from: wanted, count: RECIPE_ROWS }, matches.length);
    const views = matches.slice(from, from + RECIPE_ROWS).map((shape) => {
      return viewLive({ watcher, client, listings }, shape, SUMMARY, context);
    });
    return {
      scan,
      total: matches.length,
      from,
      rows: RECIPE_ROWS,
      recipes: await Promise.all(views),
    };
  });
}

function followRecipe(
  { path, activeFrom, waitingFrom }: InputOf<typeof recipeCalls.followRecipe>,
  context: Context,
): AsyncIterable<RecipeView | null> {
  const listings = context.ensemble.part(Listings);
  const rows = {
    active: { from: activeFrom, count: RECIPE_ROWS },
    waiting: { from: waitingFrom, count: RECIPE_ROWS },
  };
  let shape: Shape | null = null;
  return NodeWatcher.follow(context, async (watcher, client) => {
    const following = { watcher, client, listings };
    const reader = readLive(following, LISTING_AGE_MS_MAX);
    // A lock that nobody holds has no nodes, but is still the lock that the user has opened.
    shape = (await recognize(reader, path, await reader.children(path))) ?? shape;
    return shape && viewLive(following, shape, rows, context);
  });
}

/** When a holder has gone, a short listing is read again at once, so that its successor shows. */
async function viewLive(
  following: Following,
  shape: Shape,
  rows: { readonly active: Rows; readonly waiting: Rows },
  { caller }: Context,
): Promise<RecipeView> {
  const showsValues = caller.lacks.read === undefined;
  const read = (ageMsMax: number) => {
    return viewRecipe({ reader: readLive(following, ageMsMax), shape, showsValues }, rows);
  };
  const { view, isOutdated } = await read(LISTING_AGE_MS_MAX);
  const isShort = view.active.total + view.waiting.total <= SHORT_LISTING_MAX;
  return isOutdated && isShort ? (await read(-1)).view : view;
}
