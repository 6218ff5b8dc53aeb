using System.Runtime.CompilerServices;
using ActorCluster.ObjectStores;
using Azure;
using Azure.Identity;
using Azure.Storage.Blobs;
using Azure.Storage.Blobs.Models;

namespace ActorCluster.AzureBlobs;

/// <summary>The blobs of a container whose names start with <paramref name="root"/>.</summary>
internal sealed class BlobStore(BlobContainerClient container, string root) : IObjectStore
{
    /// <summary>An account with a hierarchical namespace lists its folders as blobs with this metadata.</summary>
    private const string FolderMark = "hdi_isfolder";

    public string Location { get; } = $"{container.Uri.GetLeftPart(UriPartial.Path)}/{root}".TrimEnd('/');

    private StoreRequests Requests => new(Location, Describe);

    public Task<bool> CreateAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellation) =>
        Requests.SendAsync(timeout => UploadAsync(BlobOf(name), content, timeout), cancellation);

    public Task<byte[]?> GetAsync(string name, CancellationToken cancellation) =>
        Requests.SendAsync(timeout => DownloadAsync(BlobOf(name), timeout), cancellation);

    public async IAsyncEnumerable<StoredObject> ListAsync(string prefix, [EnumeratorCancellation] CancellationToken cancellation)
    {
        List<StoredObject> found = [];
        string? continuation = null;
        do
        {
            var page = await Requests.SendAsync(timeout => ReadPageAsync(prefix, continuation, timeout), cancellation);
            found.AddRange(page.Values.Where(blob => blob.Metadata?.ContainsKey(FolderMark) != true).Select(ObjectOf));
            continuation = page.ContinuationToken;
        }
        while (!string.IsNullOrEmpty(continuation));

        // A hierarchical namespace sorts "/" before all other characters.
        foreach (var each in found.OrderBy(each => each.Name, StringComparer.Ordinal))
        {
            yield return each;
        }
    }

    public Task DeleteAsync(string name, CancellationToken cancellation) =>
        Requests.SendAsync(timeout => BlobOf(name).DeleteIfExistsAsync(cancellationToken: timeout), cancellation);

    public void Dispose()
    {
    }

    /// <summary>After its first line, the message of a refusal lists the whole response.</summary>
    private static string? Describe(Exception cause) => cause switch
    {
        RequestFailedException { ErrorCode: { } code } => $"{cause.Message.Split('\n')[0].Trim()} ({code})",
        RequestFailedException or AuthenticationFailedException => cause.Message.ReplaceLineEndings(" "),
        _ => null,
    };

    /// <summary>An immutable container takes new blobs, so its policy can only refuse to replace one.</summary>
    private static bool SaysThatBlobExists(RequestFailedException refusal) =>
        refusal.ErrorCode is "BlobAlreadyExists" or "ConditionNotMet" or "BlobImmutableDueToPolicy" or "BlobImmutableDueToLegalHold";

    private static async Task<bool> UploadAsync(BlobClient blob, ReadOnlyMemory<byte> content, CancellationToken cancellation)
    {
        try
        {
            await blob.UploadAsync(StoreRequests.StreamOf(content), overwrite: false, cancellation);
            return true;
        }
        catch (RequestFailedException refusal) when (SaysThatBlobExists(refusal))
        {
            return false;
        }
    }

    private static async Task<byte[]?> DownloadAsync(BlobClient blob, CancellationToken cancellation)
    {
        try
        {
            using BlobDownloadStreamingResult response = await blob.DownloadStreamingAsync(cancellationToken: cancellation);
            return await StoreRequests.ReadAsync(response.Content, response.Details.ContentLength, cancellation);
        }
        catch (RequestFailedException refusal) when (refusal.ErrorCode == "BlobNotFound")
        {
            return null;
        }
    }

    private BlobClient BlobOf(string name) => container.GetBlobClient(root + name);

    private StoredObject ObjectOf(BlobItem blob) =>
        new(blob.Name[root.Length..], blob.Properties.ContentLength ?? 0, blob.Properties.LastModified.GetValueOrDefault());

    private async Task<Page<BlobItem>> ReadPageAsync(string prefix, string? continuation, CancellationToken cancellation)
    {
        var blobs = container.GetBlobsAsync(BlobTraits.Metadata, BlobStates.None, root + prefix, cancellation);
        return await blobs.AsPages(continuation).FirstAsync(cancellation);
    }
}
