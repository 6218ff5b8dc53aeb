namespace ActorCluster.Client.Messages;

/// <summary>A permission without which an instance of a service cannot work.</summary>
/// <param name="Access">read, write or readwrite.</param>
/// <param name="Name">Such as +topics/orders. A last * stands for every ending.</param>
/// <param name="Spaces">A pattern of spaces, of which one must allow it; null for the space of the caller's client.</param>
internal sealed record RequiredPermission(string Access, string Name, string? Spaces = null);

/// <summary>Asks which permissions the caller lacks.</summary>
/// <param name="Permissions">The permissions.</param>
/// <param name="Space">The space of the caller's client; null for its user's default space.</param>
internal sealed record PermissionCheck(RequiredPermission[] Permissions, string? Space = null)
{
    public const string Path = "/v1/permission-checks";
    public const int MaxPermissions = 1000;
}

/// <param name="Missing">The permissions of the request that the caller lacks.</param>
internal sealed record MissingPermissions(RequiredPermission[] Missing);
