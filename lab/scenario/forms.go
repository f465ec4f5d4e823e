package scenario

import "slices"

// Section is a group of related forms.
type Section struct {
	Title string
	Forms []*Form
}

// The tables refer to the parser, which refers to them, so they cannot be initializers.
var (
	statementSections, conditionSections []Section
	statementForms, conditionForms       []*Form
)

func init() {
	statementSections = []Section{
		{"The cluster", slices.Concat(clusterStatements(), linkStatements())},
		{"Topics and clients", clientStatements()},
		{"Faults", faultStatements()},
		{"Messages", messageStatements()},
		{"Waiting and checking", checkStatements()},
		{"Repetition", repeatStatements()},
	}
	conditionSections = []Section{
		{"Conditions on the cluster", clusterConditions()},
		{"Conditions on clients", clientConditions()},
	}
	statementForms = formsOf(statementSections)
	conditionForms = formsOf(conditionSections)
}

func formsOf(sections []Section) (forms []*Form) {
	for _, section := range sections {
		forms = append(forms, section.Forms...)
	}
	return slices.Clip(forms)
}

// Statements returns every statement. The caller must not modify them.
func Statements() []*Form { return statementForms }

// Conditions returns every condition. The caller must not modify them.
func Conditions() []*Form { return conditionForms }

// Sections returns the statements and then the conditions, by subject.
func Sections() []Section { return slices.Concat(statementSections, conditionSections) }
