package course

// Lesson is one unit of the course. Its prose is Markdown.
type Lesson struct {
	// Number is the position in the course, from 1.
	Number int `json:"number"`
	// ID is a short name, such as "high-watermark".
	ID    string `json:"id"`
	Title string `json:"title"`
	// Summary is one sentence of plain text.
	Summary string `json:"summary"`
	// Text is the page to read first. It does not repeat the title.
	Text string `json:"text"`
	// Scenario is the run that Prediction asks about.
	Scenario   string     `json:"scenario"`
	Prediction Prediction `json:"prediction"`
	Tasks      []Task     `json:"tasks"`
}

// Prediction is a question to answer before running the lesson's scenario.
type Prediction struct {
	Question string   `json:"question"`
	Choices  []string `json:"choices"`
	// Answer is the index of the correct choice.
	Answer      int    `json:"answer"`
	Explanation string `json:"explanation"`

	// conditions has, for each choice, what would hold at the end of the run if it were correct.
	conditions []string
}

// Assignment is what tasks and code labs have in common: a file for the student to complete.
type Assignment struct {
	// ID is a lesson's number and a letter, such as "3a", or a lab's name, such as "lab1".
	ID    string `json:"id"`
	Title string `json:"title"`
	// Text describes the goals and the permitted changes.
	Text string `json:"text"`
	// Start is the text of the file, and FileName its usual name.
	Start    string `json:"start"`
	FileName string `json:"fileName"`
	// Hints are ordered from the least to the most revealing.
	Hints []string `json:"hints"`
	// Solution is a file that passes the check, and Explanation says why.
	Solution    string `json:"solution"`
	Explanation string `json:"explanation"`
}

// Task is a scenario that the student changes until it reaches some goals.
type Task struct {
	Assignment
	// MayEndWithWait reports whether the rules permit a wait after the last given step.
	MayEndWithWait bool `json:"mayEndWithWait"`

	rules rules
	goals []goal
}

// goal is a condition that must hold at the end of a run, with its description.
type goal struct{ text, condition string }

// Lab is a function of the broker for the student to write.
type Lab struct {
	Assignment
	// Source is the file that has the real function, relative to the repository's root.
	Source string
	// FirstTest is the test of that function alone, which runs before the package's other tests.
	FirstTest string
}

// ExerciseSet has the exercises for one page of the manual, in Markdown.
type ExerciseSet struct {
	ID, Title, Text, Answers string
}

// Feedback is the result of checking a solution. Its strings are plain text, and can quote the
// student's.
type Feedback struct {
	Passed bool `json:"passed"`
	// Findings lists the rules that the solution breaks or, if there are none, every goal.
	Findings []Finding `json:"findings"`
	// Seed is that of the run that failed, or 0.
	Seed uint64 `json:"seed,omitempty"`
}

// Finding is the outcome of one goal or rule.
type Finding struct {
	Passed bool   `json:"passed"`
	Text   string `json:"text"`
	// Detail is what was observed instead, if the finding failed.
	Detail string `json:"detail,omitempty"`
	// Line is the line of the student's scenario that the finding concerns, or 0.
	Line int `json:"line,omitempty"`
}
