/** Runs unit tests on mutated modules. One Vitest instance serves all runs, and no file is edited. */
import { resolve } from "node:path";
import { createVitest, type Vitest } from "vitest/node";
import manifest from "../../package.json" with { type: "json" };
import { SUITES } from "../../vitest.config.ts";

/** The size is that of `npm test`, which must detect each mutant. Many mutants make a wait fail. */
const ENV = {
  ENSEMBLE_SCALE_PERCENT: /(?<=ENSEMBLE_SCALE_PERCENT=)\d+/u.exec(manifest.scripts.test)![0],
  ENSEMBLE_DEADLINE_SECONDS: "15",
};

export class MutantRunner {
  readonly #vitest: Vitest;
  readonly #sources: Map<string, string>;

  private constructor(vitest: Vitest, sources: Map<string, string>) {
    this.#vitest = vitest;
    this.#sources = sources;
  }

  static async start(): Promise<MutantRunner> {
    const sources = new Map<string, string>();
    const vitest = await createVitest(
      "test",
      { config: false, watch: false, reporters: [{}], bail: 1 },
      {
        test: {
          ...SUITES["unit"],
          env: ENV,
          expect: { poll: { timeout: 15_000 } },
          maxWorkers: 1,
          testTimeout: 60_000,
        },
        plugins: [{ name: "mutant", enforce: "pre", load: (id) => sources.get(id) }],
      },
    );
    await vitest.standalone();
    return new MutantRunner(vitest, sources);
  }

  /** Returns the name of the first test that fails with `sources` in place of these files. */
  async run(
    test: string,
    title: string,
    sources: Readonly<Record<string, string>> = {},
  ): Promise<string | undefined> {
    const vitest = this.#vitest;
    const former = [...this.#sources.keys()];
    this.#sources.clear();
    for (const [file, text] of Object.entries(sources)) this.#sources.set(resolve(file), text);
    for (const file of [...former, ...this.#sources.keys()]) vitest.invalidateFile(file);
    vitest.setGlobalTestNamePattern(title);
    const specification = vitest.getRootProject().createSpecification(resolve(test));
    await vitest.runTestSpecifications([specification]);
    const { testModule } = specification;
    const [failed] = testModule?.children.allTests("failed") ?? [];
    const [passed] = testModule?.children.allTests("passed") ?? [];
    if (failed !== undefined || passed !== undefined) return failed?.name;
    throw new Error(`No test ran in ${test}: ${testModule?.errors()[0]?.message ?? title}`);
  }

  close(): Promise<void> {
    return this.#vitest.close();
  }
}
