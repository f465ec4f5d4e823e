// Package course holds the lessons of "odradek learn" and checks students' solutions. The terminal
// and the playground both use it, so it does no I/O and compiles for WebAssembly.
//
// The material is Markdown in the directories lessons, labs, answers and exercises. A task's rules
// and goals are parsed from the text that the student reads, so the two cannot disagree. Nothing in
// a student's file can relax them.
//
// # Writing a lesson
//
// A lesson is a file in lessons, and one of the same name in answers. Copy a pair, keep its
// structure, and rebuild. The checker reads the lines "You may add", "You may set" and "Goal" from
// a task's text. Each goal and each choice of the prediction ends with a condition in parentheses.
// A scenario in the lesson's text has a variant statement, and ends with an expectation that fails
// under it. The playground offers to play it under both protocols.
//
// The package's tests check that only the correct prediction holds, that each solution passes and
// each starting point fails, and that statements are introduced before they are used. LONG_TESTS=1
// uses 20 seeds. Add other valid solutions and tempting shortcuts to the scripts in testdata.
//
// Read lesson.go, then check.go and rules.go. See docs/lab/course.md.
package course
