using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.Model.Meta;

namespace Orchestrator.ApiMachinery.CustomResources;

/// <summary>
/// The names that a CRD gets among the others of its group. Every server derives this from the stored CRDs, so a kind is
/// served from the revision that defines it, before the leader has written the status.
/// </summary>
/// <param name="Conflict">Why it did not get all of them.</param>
/// <param name="IsServed">Once it is, it stays so under the names that it has, even if it asks for one that is taken.</param>
public sealed record NameClaim(
    CustomDefinition Definition,
    CustomNames Accepted,
    (string Reason, string Message)? Conflict,
    bool IsServed
)
{
    static readonly CustomNames None = CustomNames.From(null);

    public static IReadOnlyList<NameClaim> Resolve(IEnumerable<Resource> crds, ResourceRegistry registry) =>
        [.. crds.Select(CustomDefinition.Of).GroupBy(each => each.Group).SelectMany(group => OfGroup(group, registry))];

    static List<NameClaim> OfGroup(IEnumerable<CustomDefinition> group, ResourceRegistry registry)
    {
        var claims = group
            .Select(crd => Recorded(crd, registry))
            .OrderByDescending(each => each.IsServed)
            .ThenBy(each =>
                each.Definition.Resource.Metadata.Revision() is > 0 and var revision ? revision : long.MaxValue
            )
            .ThenBy(each => each.Definition.Resource.Name, StringComparer.Ordinal)
            .ToList();

        // A client can write any status, and no two definitions may share the objects of one kind.
        HashSet<string> kinds = [];
        claims = claims.ConvertAll(each =>
            each.Accepted.Kind.Length == 0 || kinds.Add(each.Accepted.Kind)
                ? each
                : each with
                {
                    Accepted = None,
                    IsServed = false,
                }
        );
        for (var i = 0; i < claims.Count; i++)
        {
            if (claims[i].Conflict is null)
                claims[i] = claims[i].Among([.. claims.Where((_, other) => other != i).Select(each => each.Accepted)]);
        }

        return claims;
    }

    static NameClaim Recorded(CustomDefinition crd, ResourceRegistry registry)
    {
        var errors = new FieldErrorList();
        CrdIdentity.Check(errors, crd, registry);
        if (errors.All is [var first, ..])
            return new(crd, None, ("InvalidDefinition", first.ToString()), false);
        var held = CustomNames.From(crd.Status["acceptedNames"]);
        var isEstablished = crd
            .Status.ObjectsIn("conditions")
            .Any(each => each.StringIn("type") == "Established" && each.StringIn("status") == "True");
        return new(crd, held, null, isEstablished && held.Kind == crd.Names.Kind && held.Plural == crd.Names.Plural);
    }

    NameClaim Among(List<CustomNames> others)
    {
        var resources = others.SelectMany(each => each.Resources).Except(Accepted.Resources).ToHashSet();
        var kinds = others.SelectMany(each => new[] { each.Kind, each.ListKind }).ToHashSet();
        (string, string)? conflict = null;
        var wanted = Definition.Names;
        var accepted = new CustomNames(
            Plural: Choose("Plural", resources, wanted.Plural).Plural,
            Singular: Choose("Singular", resources, wanted.Singular).Singular,
            ShortNames: Choose("ShortNames", resources, wanted.ShortNames).ShortNames,
            Kind: Choose("Kind", kinds, wanted.Kind).Kind,
            ListKind: Choose("ListKind", kinds, wanted.ListKind).ListKind,
            Categories: wanted.Categories
        );
        return new(Definition, accepted, conflict, IsServed || conflict is null);

        CustomNames Choose(string field, HashSet<string> taken, params IEnumerable<string> names)
        {
            if (names.FirstOrDefault(taken.Contains) is not { } name)
                return wanted;
            conflict = ($"{field}Conflict", $"\"{name}\" is already in use");
            return Accepted;
        }
    }
}
