// Sphinx gives a heading that matches the whole query no more than a page whose title has one word
// of it. A result is a list, with its score at place 4 and its kind at place 6.
Scorer.score = (result) => result[4] + (result[6] === "title" && result[4] >= Scorer.title ? 10 : 0);
