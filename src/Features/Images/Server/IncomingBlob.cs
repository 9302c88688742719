using System.Buffers;
using System.Security.Cryptography;
using Orchestrator.Oci;

namespace Orchestrator.Registry;

/// <summary>A blob that is being received, in one piece or several. Disposing removes what was not stored.</summary>
sealed class IncomingBlob(BlobFiles files) : IDisposable
{
    const int BufferBytes = 256 << 10;

    /// <summary>Between two looks at the disk's free space.</summary>
    const int CheckEveryBytes = 4 << 20;

    /// <summary>A sender that is silent for so long is gone.</summary>
    static readonly TimeSpan StallTimeout = TimeSpan.FromMinutes(2);

    readonly IncrementalHash _sha256 = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);

    public string Path { get; } = files.NewIncomingPath();

    public long Length { get; private set; }

    /// <summary>After a failure, <see cref="Length"/> says where to resume.</summary>
    /// <param name="check">Is told each new length before it is written, and throws to reject it.</param>
    /// <exception cref="RegistryException">The disk is too full.</exception>
    public async Task AppendAsync(Stream content, Action<long> check, CancellationToken token)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(BufferBytes);
        try
        {
            using var stalled = CancellationTokenSource.CreateLinkedTokenSource(token);
            using var file = File.OpenHandle(Path, FileMode.OpenOrCreate, FileAccess.Write);
            var nextCheck = Length;
            while (true)
            {
                stalled.CancelAfter(StallTimeout);
                var read = await content.ReadAtLeastAsync(
                    buffer,
                    buffer.Length,
                    throwOnEndOfStream: false,
                    stalled.Token
                );
                if (read == 0)
                    return;
                check(Length + read);
                if (Length >= nextCheck)
                {
                    await files.EnsureRoomAsync(CheckEveryBytes, token);
                    nextCheck = Length + CheckEveryBytes;
                }

                RandomAccess.Write(file, buffer.AsSpan(0, read), Length);
                _sha256.AppendData(buffer, 0, read);
                Length += read;
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    /// <summary>Verifies the content and flushes it.</summary>
    /// <exception cref="RegistryException">It has another digest.</exception>
    public async Task FinishAsync(ContentDigest expected, CancellationToken token)
    {
        await using var file = new FileStream(Path, FileMode.OpenOrCreate, FileAccess.ReadWrite);
        file.SetLength(Length); // a write may have failed midway
        var found =
            expected.Algorithm == ContentDigest.Sha256
                ? ContentDigest.Of(_sha256)
                : await expected.ComputeAsync(file, token);
        if (found != expected)
            throw RegistryException.DigestMismatch(expected, found);
        file.Flush(flushToDisk: true);
    }

    public void Dispose()
    {
        _sha256.Dispose();
        File.Delete(Path);
    }
}
