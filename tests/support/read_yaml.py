"""Reads a JSON list of YAML texts from standard input and writes the parsed documents as a JSON list.

A duplicate key is an error. If the argument names a JSON Schema, every document must be valid against it.
"""
import json
import sys

import yaml


class Strict(yaml.SafeLoader):
    def construct_mapping(self, node, deep=False):
        keys = [self.construct_object(key, deep=True) for key, _ in node.value if key.tag != "tag:yaml.org,2002:merge"]
        for key in keys:
            if keys.count(key) > 1:
                raise yaml.constructor.ConstructorError(None, None, f"duplicate key {key!r}", node.start_mark)
        return super().construct_mapping(node, deep)


# Ansible's tag for text that is no template.
Strict.add_constructor("!unsafe", Strict.construct_scalar)
documents = [yaml.load(text, Strict) for text in json.load(sys.stdin)]
if len(sys.argv) > 1:
    # The import takes longer than most runs.
    import jsonschema

    with open(sys.argv[1], encoding="utf-8") as schema:
        validator = jsonschema.Draft4Validator(json.load(schema))
    wrong = [error for document in documents for error in validator.iter_errors(document)]
    if wrong:
        sys.exit("\n".join(f"{list(error.path)}: {error.message}" for error in wrong))
json.dump(documents, sys.stdout)
