package cli

// Environment variables of the commands that connect to a broker, a Connect worker or a registry.
const (
	BootstrapVariable        = "ODRADEK_BOOTSTRAP"
	CommandConfigVariable    = "ODRADEK_COMMAND_CONFIG"
	UserVariable             = "ODRADEK_USER"
	PasswordVariable         = "ODRADEK_PASSWORD"
	ProfileVariable          = "ODRADEK_PROFILE"
	ConnectURLVariable       = "ODRADEK_CONNECT_URL"
	ConnectUserVariable      = "ODRADEK_CONNECT_USER"
	ConnectPasswordVariable  = "ODRADEK_CONNECT_PASSWORD"
	RegistryURLVariable      = "ODRADEK_REGISTRY_URL"
	RegistryUserVariable     = "ODRADEK_REGISTRY_USER"
	RegistryPasswordVariable = "ODRADEK_REGISTRY_PASSWORD"
)

// ClientVariables lists the ODRADEK_ environment variables that are not broker configs.
var ClientVariables = []string{BootstrapVariable, CommandConfigVariable, UserVariable,
	PasswordVariable, ProfileVariable, ConnectURLVariable, ConnectUserVariable,
	ConnectPasswordVariable, RegistryURLVariable, RegistryUserVariable, RegistryPasswordVariable}
