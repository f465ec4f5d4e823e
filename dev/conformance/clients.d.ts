// The registry clients bring 290 packages, so only the cases that run them install them. The type
// check covers the programs' own code and their use of Node.js and kafkajs.
declare module "@bufbuild/protobuf";
declare module "@bufbuild/protobuf/wkt";
declare module "@confluentinc/schemaregistry";
declare module "@kafkajs/confluent-schema-registry";
