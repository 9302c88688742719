#!/bin/sh
echo "Content-Type: text/plain"
echo
echo "$GREETING, visitor $(psql -qAt -c 'INSERT INTO visits DEFAULT VALUES RETURNING number')"
