# Merges the projects' CycloneDX documents, and adds what NuGet does not list. See notices.sh.
def component($name; $version; $license; $purl):
  {type: "library", "bom-ref": $purl, $name, $version, licenses: [{license: {id: $license}}], $purl};

# A new licence needs a review before it ships.
def reviewed:
  [.licenses[]?.license.id] as $ids
  | if $ids != [] and $ids - ["Apache-2.0", "BSD-3-Clause", "ISC", "MIT", "OFL-1.1"] == [] then .
    else error("\(.name) has a licence that eng/sbom.jq does not allow: \(.licenses)") end;

{
  bomFormat: "CycloneDX",
  specVersion: .[0].specVersion,
  version: 1,
  metadata: {component: {type: "application", name: "orchestrator", $version, licenses: [{license: {id: "Apache-2.0"}}]}},
  components: [
    .[].components[]?,
    ($npm[0].packages | to_entries[] | select(.key != "" and (.value.dev | not))
      | (.key | sub(".*node_modules/"; "")) as $name
      | component($name; .value.version; .value.license; "pkg:npm/\($name | sub("^@"; "%40"))@\(.value.version)")),
    ("Microsoft.NETCore.App.Runtime", "Microsoft.AspNetCore.App.Runtime"
      | component(.; $runtime; "MIT"; "pkg:nuget/\(.).linux-x64@\($runtime)")),
    component("musl"; $musl; "MIT"; "pkg:deb/debian/musl@\($musl | @uri)"),
    (component("Kubernetes API schemas and default roles"; "1.34.3"; "Apache-2.0"; "pkg:generic/kubernetes-api-schemas@1.34.3")
      + {type: "data", copyright: "Copyright The Kubernetes Authors"})
  ] | unique_by(.purl) | map(reviewed)
}
