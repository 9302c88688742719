using Orchestrator.Contracts;
using Orchestrator.Oci;
using State = Orchestrator.Contracts.VerifiedImage.Types.State;

namespace Orchestrator.NodeAgent.Images;

/// <summary>A node's part of <c>orch image verify</c>.</summary>
/// <param name="ofPods">What containers run, which no name may stand for any more.</param>
sealed class ImageVerification(ImageStore images, Func<IEnumerable<ImageCopy>> ofPods, Func<ImagesInUse> inUse)
{
    public async Task<List<VerifiedImage>> RunAsync(VerifyImagesRequest request, CancellationToken cancel)
    {
        var names = request.Names.Select(ImageName.Parse).ToHashSet();
        var copies = ofPods()
            .Concat(
                images
                    .List()
                    .Select(each => new ImageCopy(ImageName.Parse(each.Name), Digest.Parse(each.ManifestDigest), []))
            )
            .Where(each => names.Count == 0 || names.Contains(each.Name))
            .DistinctBy(each => (each.Name, each.Manifest))
            .ToList();
        List<VerifiedImage> results = [];
        if (names.Count == 0 && images.RemoveDamagedNames() is > 0 and var count)
            results.Add(
                new()
                {
                    Name = "<index>",
                    State = State.Repaired,
                    Message = $"damaged entries removed: {count}",
                }
            );
        if (request.Drop)
            return [.. results, .. await DropAsync(copies, request.Force, cancel)];
        foreach (var copy in copies)
        {
            try
            {
                var repaired = await images.RepairAsync(copy, cancel);
                results.Add(Result(copy, repaired is null ? State.Intact : State.Repaired, repaired ?? ""));
            }
            catch (ImageException failure)
            {
                results.Add(Result(copy, State.Failed, failure.Message));
            }
        }

        return results;
    }

    async Task<List<VerifiedImage>> DropAsync(List<ImageCopy> copies, bool force, CancellationToken cancel)
    {
        List<ImageCopy> allowed = [];
        foreach (var copy in copies)
        {
            if (force || !await images.MayBeOnlyCopyAsync(copy, cancel))
                allowed.Add(copy);
        }

        var dropped = await images.DropAsync(allowed, inUse, cancel);
        var used = inUse();
        return copies.ConvertAll(copy =>
            dropped.Contains(copy) ? Result(copy, State.Dropped, "")
            : allowed.Contains(copy) || used.Contains(copy.Name, copy.Manifest)
                ? Result(copy, State.Kept, "a pod or build uses it")
            : Result(copy, State.Kept, "it may be the only copy; --force drops it")
        );
    }

    static VerifiedImage Result(ImageCopy copy, State state, string message) =>
        new()
        {
            Name = $"{copy.Name}",
            State = state,
            Message = message,
        };
}
