#!/bin/sh
# Starts Pulumi's runtime for the TypeScript or Python program in this directory. testenv/languagehost runs it in place of
# Pulumi's language hosts, which only Pulumi's release archive contains.
[ "$PULUMI_CONFIG" != null ] || unset PULUMI_CONFIG
[ "$PULUMI_CONFIG_SECRET_KEYS" != null ] || unset PULUMI_CONFIG_SECRET_KEYS
set -- --engine "$PULUMI_ENGINE" --monitor "$PULUMI_MONITOR" --parallel "$PULUMI_PARALLEL" --pwd "$PWD" \
    --organization "$PULUMI_ORGANIZATION" --project "$PULUMI_PROJECT" --stack "$PULUMI_STACK"
if [ -e __main__.py ]; then
    exec venv/bin/python -u "${0%/*}/pulumi-language-python-exec" --dry_run "$PULUMI_DRY_RUN" --root_directory "$PWD" "$@" .
fi
[ "$PULUMI_DRY_RUN" = false ] || set -- --dry-run "$@"
export PULUMI_NODEJS_TYPESCRIPT=true PULUMI_NODEJS_TRANSPILE_ONLY=true
exec node node_modules/@pulumi/pulumi/cmd/run "$@" --root-directory "$PWD" .
