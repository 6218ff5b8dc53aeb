using System.Web;
using ActorCluster.ObjectStores;
using Amazon;
using Amazon.Runtime;
using Amazon.S3;

[assembly: ActorCluster.S3.S3Provider]

namespace ActorCluster.S3;

/// <summary>Opens <c>s3://BUCKET/PREFIX</c>. The SDK finds the credentials, and the region if the location names none.</summary>
internal sealed class S3ProviderAttribute : ObjectStoreProviderAttribute
{
    public override IObjectStore Open(Uri location)
    {
        try
        {
            var prefix = StoreRequests.PrefixOf(Uri.UnescapeDataString(location.AbsolutePath));
            return new S3Store(new AmazonS3Client(ConfigOf(location)), location.Host, prefix);
        }
        catch (Exception cause) when (cause is AmazonClientException or ArgumentException)
        {
            throw ObjectStore.InvalidLocation(location.OriginalString, $"Check its ?region= or ?endpoint=: {cause.Message}");
        }
    }

    private static AmazonS3Config ConfigOf(Uri location)
    {
        var options = HttpUtility.ParseQueryString(location.Query);
        if (!location.IsDefaultPort || options.AllKeys.Any(option => option is not ("endpoint" or "region" or "style"))
            || options["style"] is not (null or "path" or "host"))
        {
            throw ObjectStore.InvalidLocation(
                location.OriginalString, "Use s3://BUCKET/PREFIX. Its options are ?endpoint=URL&region=REGION&style=path|host.");
        }

        var endpoint = options["endpoint"] ?? Variable("AWS_ENDPOINT_URL_S3") ?? Variable("AWS_ENDPOINT_URL");
        var region = options["region"] ?? Variable("AWS_REGION") ?? Variable("AWS_DEFAULT_REGION");

        // Many compatible servers reject the SDK's newer checksums. Uploads carry an MD5 hash instead.
        var config = new AmazonS3Config
        {
            ForcePathStyle = options["style"] is { } style ? style == "path" : endpoint is not null,
            MaxErrorRetry = StoreRequests.Retries,
            RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
            ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
        };
        if (endpoint is not null)
        {
            config.ServiceURL = endpoint;
            config.AuthenticationRegion = region ?? RegionEndpoint.USEast1.SystemName;
        }
        else if (region is not null)
        {
            config.RegionEndpoint = RegionEndpoint.GetBySystemName(region);
        }

        return config;
    }

    private static string? Variable(string name) => Environment.GetEnvironmentVariable(name) is { Length: > 0 } value ? value : null;
}
