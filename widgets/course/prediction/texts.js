// The texts of a prediction.

export const PREDICTION = {
  title: "Predict",
  titleWithPicture: "Predict: about the cluster pictured above",
  student: (/** @type {string} */ id) => `id: ${id}`,
  answer: "Answer",
  show: "Show it",
  again: "Another one",
  againTitle: "The same question about another cluster",
  hints: {
    choice: "",
    several: "Choose all that apply.",
    number: "",
    order: "Click them in the order in which they happen.",
  },
};
