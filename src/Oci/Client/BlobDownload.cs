namespace Orchestrator.Oci.Client;

/// <summary>A blob's bytes from a registry. After a broken or stalled connection it resumes where it stopped.</summary>
sealed class BlobDownload(RegistryClient registry, Digest digest, long size, int tries, Action<int> received)
    : ReadOnlyStream
{
    static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(200);

    Stream? _response;
    long _responseOffset;
    long _offset;

    /// <exception cref="ImageException">Several attempts in a row brought no new byte.</exception>
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                var read = await ReadOnAsync(buffer, cancellationToken);
                _offset += read;
                received(read);
                return read;
            }
            catch (Exception broken) when (broken is IOException or ImageException { Fault: ImageFault.Unreachable })
            {
                _response?.Dispose();
                _response = null;
                if (_offset == size)
                    return 0;
                if (attempt >= tries)
                    throw new ImageException(
                        ImageFault.Unreachable,
                        $"download of {digest} failed {attempt} times at byte {_offset} of {size}: {broken.Message}",
                        broken
                    );
                await Task.Delay(RetryPause * (attempt - 1), cancellationToken);
            }
        }
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            _response?.Dispose();
        base.Dispose(disposing);
    }

    async ValueTask<int> ReadOnAsync(Memory<byte> buffer, CancellationToken cancel)
    {
        if (_response is null)
            (_response, _responseOffset) = await registry.OpenBlobAsync(digest, _offset, cancel);
        if (_responseOffset > _offset)
            throw new IOException("the server sent another range");
        while (true)
        {
            // A server without ranges starts over, and what is here already is skipped.
            var repeated = _offset - _responseOffset;
            var read = await _response.ReadAsync(
                repeated > 0 ? buffer[..(int)Math.Min(buffer.Length, repeated)] : buffer,
                cancel
            );
            _responseOffset += read;
            if (read == 0 && _offset < size)
                throw new IOException("the response ended early");
            if (repeated == 0 || read == 0)
                return read;
        }
    }
}
