using ActorCluster.ObjectStores;
using Azure;
using Azure.Identity;
using Azure.Storage;
using Azure.Storage.Blobs;

[assembly: ActorCluster.AzureBlobs.BlobProvider]

namespace ActorCluster.AzureBlobs;

/// <summary>Opens <c>azure://CONTAINER/PREFIX</c> or a container's URL, with the variables that Azure's command line reads.</summary>
internal sealed class BlobProviderAttribute : ObjectStoreProviderAttribute
{
    /// <summary>Emulators, and for a time some regions, refuse the SDK's newest version of the protocol.</summary>
    private static BlobClientOptions Options =>
        new(BlobClientOptions.ServiceVersion.V2023_11_03) { Retry = { MaxRetries = StoreRequests.Retries } };

    public override IObjectStore Open(Uri location)
    {
        try
        {
            return location.Scheme == "azure" ? OpenByName(location) : OpenByUrl(location);
        }
        catch (Exception cause) when (cause is FormatException or ArgumentException)
        {
            throw ObjectStore.InvalidLocation(location.OriginalString, $"Check it and the AZURE_STORAGE variables: {cause.Message}");
        }
    }

    private static BlobStore OpenByName(Uri location)
    {
        if (location.Query.Length > 0 || !location.IsDefaultPort)
        {
            throw ObjectStore.InvalidLocation(location.OriginalString, "Use azure://CONTAINER/PREFIX, without a port or options.");
        }

        if (Variable("AZURE_STORAGE_CONNECTION_STRING") is { } connection)
        {
            var prefix = StoreRequests.PrefixOf(Uri.UnescapeDataString(location.AbsolutePath));
            return new(new BlobContainerClient(connection, location.Host, Options), prefix);
        }

        if (Variable("AZURE_STORAGE_ACCOUNT") is { } account)
        {
            return OpenByUrl(new Uri($"https://{account}.blob.core.windows.net/{location.Host}{location.AbsolutePath}"));
        }

        throw ObjectStore.InvalidLocation(location.OriginalString, "Set AZURE_STORAGE_CONNECTION_STRING or AZURE_STORAGE_ACCOUNT.");
    }

    private static BlobStore OpenByUrl(Uri location)
    {
        var parts = new BlobUriBuilder(location);
        if (string.IsNullOrEmpty(parts.AccountName) || string.IsNullOrEmpty(parts.BlobContainerName))
        {
            throw ObjectStore.InvalidLocation(
                location.OriginalString,
                "Use https://ACCOUNT.blob.core.windows.net/CONTAINER/PREFIX for Azure, and s3://BUCKET/PREFIX?endpoint=URL for S3.");
        }

        var prefix = StoreRequests.PrefixOf(parts.BlobName ?? "");
        parts.BlobName = "";
        return new(ClientOf(parts), prefix);
    }

    private static BlobContainerClient ClientOf(BlobUriBuilder container)
    {
        var url = container.ToUri();
        if (container.Sas is not null)
        {
            return new(url, Options);
        }

        if (Variable("AZURE_STORAGE_KEY") is { } key)
        {
            return new(url, new StorageSharedKeyCredential(container.AccountName, key), Options);
        }

        if (Variable("AZURE_STORAGE_SAS_TOKEN") is { } signature)
        {
            return new(url, new AzureSasCredential(signature), Options);
        }

        return new(url, new DefaultAzureCredential(), Options);
    }

    private static string? Variable(string name) => Environment.GetEnvironmentVariable(name) is { Length: > 0 } value ? value : null;
}
