using System.Reflection;

namespace ActorCluster.ObjectStores;

/// <summary>Opens the store at a location.</summary>
internal static class ObjectStore
{
    private const string Forms = "Use a folder, s3://BUCKET/PREFIX, azure://CONTAINER/PREFIX or the URL of an Azure container.";

    public static bool IsFolder(string location) => !location.Contains("://", StringComparison.Ordinal);

    /// <summary>Leaves out the parts of a location that can hold a secret.</summary>
    public static string Describe(string location)
    {
        if (IsFolder(location))
        {
            return location;
        }

        var address = location.Split('?')[0];
        var afterScheme = address.IndexOf("://", StringComparison.Ordinal) + "://".Length;
        return address.Contains('@') ? address[..afterScheme] + address[(address.LastIndexOf('@') + 1)..] : address;
    }

    /// <summary>Makes no request. The result is a <see cref="CheckedStore"/>.</summary>
    /// <param name="location">A folder or a URL.</param>
    /// <param name="keyFile">Null if the objects are not encrypted.</param>
    /// <param name="mustExist">Whether a missing folder is unavailable, as a missing bucket is.</param>
    /// <exception cref="ObjectStoreException">The location or the key file is invalid, or the store's package is missing.</exception>
    public static IObjectStore Open(string location, string? keyFile, bool mustExist = false)
    {
        if (keyFile is not null)
        {
            KeyFile.Read(keyFile);
        }

        return new CheckedStore(OpenUnchecked(location, mustExist), keyFile);
    }

    public static ObjectStoreException InvalidLocation(string location, string remedy) =>
        new(ObjectStoreFault.Unusable, $"The location '{Describe(location)}' cannot be used. {remedy}");

    private static IObjectStore OpenUnchecked(string location, bool mustExist)
    {
        // With a slash missing, a URL would become a folder on the node's own disk.
        var isBrokenUrl = IsFolder(location) && location.Contains(':') && PackageOf(location.Split(':')[0]) is not null;
        if (string.IsNullOrWhiteSpace(location) || isBrokenUrl)
        {
            throw InvalidLocation(location, Forms);
        }

        if (IsFolder(location))
        {
            return new FolderStore(location) { MustExist = mustExist };
        }

        if (!Uri.TryCreate(location, UriKind.Absolute, out var url) || url.Host.Length == 0 || PackageOf(url.Scheme) is not { } package)
        {
            throw InvalidLocation(location, Forms);
        }

        if (url.UserInfo.Length > 0 || url.Fragment.Length > 0)
        {
            throw InvalidLocation(location, "A URL must have no login and no '#'. Credentials come from the environment.");
        }

        return Load(package, location).GetCustomAttributes<ObjectStoreProviderAttribute>().Single().Open(url);
    }

    private static string? PackageOf(string scheme) => scheme.ToLowerInvariant() switch
    {
        "s3" => "ActorCluster.S3",
        "azure" or "https" or "http" => "ActorCluster.AzureBlobs",
        _ => null,
    };

    private static Assembly Load(string package, string location)
    {
        try
        {
            return Assembly.Load(package);
        }
        catch (FileNotFoundException)
        {
            throw InvalidLocation(location, $"Add the package {package} to the application.");
        }
    }
}

/// <summary>The entry point of a store's package. An application only references the package, and names a location.</summary>
[AttributeUsage(AttributeTargets.Assembly)]
internal abstract class ObjectStoreProviderAttribute : Attribute
{
    /// <exception cref="ObjectStoreException">The location is invalid.</exception>
    public abstract IObjectStore Open(Uri location);
}
