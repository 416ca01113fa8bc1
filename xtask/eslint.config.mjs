// @ts-check
const rules = ["no-unused-vars", "no-unreachable", "no-dupe-keys", "no-var", "prefer-const", "eqeqeq"];

export default [
  { rules: Object.fromEntries(rules.map((rule) => [rule, "error"])) },
  // The files of a report are joined into one script, and share their names.
  { files: ["crates/view/src/page/*.js"], languageOptions: { sourceType: "script" } },
];
