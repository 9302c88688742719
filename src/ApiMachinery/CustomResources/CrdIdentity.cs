using System.Text.RegularExpressions;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiMachinery.Schemas;

namespace Orchestrator.ApiMachinery.CustomResources;

/// <summary>
/// The rules for a CRD's group, names, scope and versions. They are checked again before one is served, because an earlier
/// release stored CRDs unchecked, and they are what keeps a CRD away from the objects of built-in kinds.
/// </summary>
public static partial class CrdIdentity
{
    public static void Check(FieldErrorList errors, CustomDefinition crd, ResourceRegistry registry)
    {
        if (crd.Resource.Name != $"{crd.Names.Plural}.{crd.Group}")
            errors.Invalid("metadata.name", crd.Resource.Name, "must be spec.names.plural+\".\"+spec.group");
        if (crd.Group.Length == 0)
            errors.Required("spec.group");
        else if (!Domain().IsMatch(crd.Group))
            errors.Invalid("spec.group", crd.Group, "must be a lower-case domain with at least one dot");
        else if (registry.IsReserved(crd.Group))
            errors.Forbidden("spec.group", $"{crd.Group} is a built-in API group");
        if (crd.Spec.StringIn("scope").Length == 0)
            errors.Required("spec.scope");
        else
            errors.RequireOneOf("spec.scope", crd.Spec["scope"], "Cluster", "Namespaced");
        CheckNames(errors, crd.Names);
        CheckVersions(errors, crd.Versions);
        foreach (
            var own in registry.BuiltIn.All.Where(each =>
                each.Group == crd.Group && each is { IsBuiltIn: false, StoredAs: null }
            )
        )
            CheckAgainst(errors, crd, own);
    }

    /// <summary>A DNS label that starts with a letter (RFC 1035).</summary>
    public static void CheckLabel(FieldErrorList errors, string path, string name, bool anyCase = false)
    {
        if (!System.Text.Ascii.IsValid(name) || !Label().IsMatch(anyCase ? name.ToLowerInvariant() : name))
            errors.Invalid(
                path,
                name,
                $"must be at most 63 {(anyCase ? "" : "lower-case ")}letters, digits or '-', start with a letter and end with a letter or digit"
            );
    }

    static void CheckNames(FieldErrorList errors, CustomNames names)
    {
        Require("plural", names.Plural, anyCase: false);
        Require("singular", names.Singular, anyCase: false);
        Require("kind", names.Kind, anyCase: true);
        Require("listKind", names.ListKind, anyCase: true);
        if (names.Kind.Length > 0 && names.Kind == names.ListKind)
            errors.Invalid("spec.names.listKind", names.ListKind, "must differ from kind");
        foreach (var (i, name) in names.ShortNames.Index())
            CheckLabel(errors, $"spec.names.shortNames[{i}]", name);
        foreach (var (i, name) in names.Categories.Index())
            CheckLabel(errors, $"spec.names.categories[{i}]", name);

        void Require(string field, string name, bool anyCase)
        {
            if (name.Length == 0)
                errors.Required($"spec.names.{field}");
            else
                CheckLabel(errors, $"spec.names.{field}", name, anyCase);
        }
    }

    static void CheckVersions(FieldErrorList errors, IReadOnlyList<CustomVersion> versions)
    {
        var names = versions.Select(each => each.Name).ToList();
        foreach (var (i, name) in names.Index())
            CheckLabel(errors, $"spec.versions[{i}].name", name);
        if (names.Distinct().Count() < names.Count)
            errors.Invalid("spec.versions", names.ToJsonStrings(), "must have unique names");
        if (versions.Count(each => each.IsStorage) != 1)
            errors.Invalid("spec.versions", names.ToJsonStrings(), "must have exactly one storage version");
    }

    /// <summary>The objects of a kind that is implemented here must stay reachable under its real CRD.</summary>
    static void CheckAgainst(FieldErrorList errors, CustomDefinition crd, ResourceDefinition own)
    {
        if (own.Kind != crd.Names.Kind && own.Plural != crd.Names.Plural)
            return;
        var because = $"{own.GroupResource} is also built in";
        if (own.Kind != crd.Names.Kind || own.Plural != crd.Names.Plural)
            errors.Forbidden("spec.names", $"{because}, with the kind {own.Kind}");
        if (own.Namespaced != crd.IsNamespaced)
            errors.Forbidden("spec.scope", $"{because}, with the other scope");
        if (BuiltInResources.WasCustom(own))
            return; // 0.2 served their CRDs with any versions, and those must stay served
        if (crd.FindVersion(own.ApiVersion) is not { IsServed: true })
            errors.Forbidden("spec.versions", $"{because}, so version {own.Version} must be served");
        if (crd.ConvertsByWebhook && crd.Versions.Count > 1)
            errors.Forbidden("spec.conversion.strategy", $"{because}, so it can't be converted by a webhook");
    }

    [GeneratedRegex(@"^[a-z]([-a-z0-9]{0,61}[a-z0-9])?\z")]
    private static partial Regex Label();

    [GeneratedRegex(@"^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)+\z")]
    private static partial Regex Domain();
}
