using System.Net;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using ActorCluster.ObjectStores;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;

namespace ActorCluster.S3;

/// <summary>The objects of a bucket whose keys start with <paramref name="root"/>.</summary>
internal sealed class S3Store(IAmazonS3 client, string bucket, string root) : IObjectStore
{
    public string Location { get; } = $"s3://{bucket}/{root}".TrimEnd('/');

    private StoreRequests Requests => new(Location, Describe);

    public Task<bool> CreateAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellation) =>
        Requests.SendAsync(timeout => PutAsync(root + name, content, timeout), cancellation);

    public Task<byte[]?> GetAsync(string name, CancellationToken cancellation) =>
        Requests.SendAsync(timeout => DownloadAsync(root + name, timeout), cancellation);

    public async IAsyncEnumerable<StoredObject> ListAsync(string prefix, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var request = new ListObjectsV2Request { BucketName = bucket, Prefix = root + prefix };
        List<StoredObject> found = [];
        do
        {
            var page = await Requests.SendAsync(timeout => client.ListObjectsV2Async(request, timeout), cancellation);
            found.AddRange(
                from each in page.S3Objects ?? []
                where !each.Key.EndsWith('/')
                select new StoredObject(each.Key[root.Length..], each.Size ?? 0, each.LastModified.GetValueOrDefault().ToUniversalTime()));
            request.ContinuationToken = page.IsTruncated == true ? page.NextContinuationToken : null;
        }
        while (request.ContinuationToken is not null);

        // Servers that keep real folders do not list in the order of whole keys.
        foreach (var each in found.OrderBy(each => each.Name, StringComparer.Ordinal))
        {
            yield return each;
        }
    }

    public Task DeleteAsync(string name, CancellationToken cancellation) =>
        Requests.SendAsync(timeout => client.DeleteObjectAsync(bucket, root + name, timeout), cancellation);

    public void Dispose() => client.Dispose();

    private static string? Describe(Exception cause) => cause switch
    {
        AmazonServiceException { ErrorCode.Length: > 0 } refusal => $"{refusal.Message} ({refusal.ErrorCode})",
        AmazonServiceException or AmazonClientException => cause.Message.ReplaceLineEndings(" "),
        _ => null,
    };

    private async Task<bool> PutAsync(string key, ReadOnlyMemory<byte> content, CancellationToken cancellation)
    {
        for (var attempt = 1; ; attempt++)
        {
            var request = new PutObjectRequest
            {
                BucketName = bucket,
                Key = key,
                IfNoneMatch = "*",
                InputStream = StoreRequests.StreamOf(content),
                MD5Digest = Convert.ToBase64String(MD5.HashData(content.Span)),
                UseChunkEncoding = false,
            };
            try
            {
                await client.PutObjectAsync(request, cancellation);
                return true;
            }
            catch (AmazonS3Exception refusal) when (refusal.StatusCode == HttpStatusCode.PreconditionFailed)
            {
                return false;
            }
            catch (AmazonS3Exception refusal) when (refusal.StatusCode == HttpStatusCode.NotImplemented)
            {
                throw ConditionalWrites.Missing(Location);
            }
            catch (AmazonS3Exception refusal) when (refusal.StatusCode == HttpStatusCode.Conflict && attempt <= StoreRequests.Retries)
            {
                // Another write to the key is in flight, and may still fail.
                await Task.Delay(TimeSpan.FromMilliseconds(100 * attempt), cancellation);
            }
            catch (AmazonS3Exception busy) when (busy.StatusCode == HttpStatusCode.TooManyRequests && attempt <= StoreRequests.Retries)
            {
                // Some stores take one write to a key in a second, and only then say that the key exists.
                await Task.Delay(TimeSpan.FromSeconds(attempt), cancellation);
            }
        }
    }

    private async Task<byte[]?> DownloadAsync(string key, CancellationToken cancellation)
    {
        try
        {
            using var response = await client.GetObjectAsync(bucket, key, cancellation);
            return await StoreRequests.ReadAsync(response.ResponseStream, response.ContentLength, cancellation);
        }
        catch (AmazonS3Exception refusal) when (refusal.ErrorCode == "NoSuchKey")
        {
            return null;
        }
    }
}
