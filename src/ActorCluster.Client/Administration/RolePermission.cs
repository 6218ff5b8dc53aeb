namespace ActorCluster.Client.Administration;

/// <summary>What a permission allows.</summary>
public enum PermittedAccess
{
    /// <summary>Reading only.</summary>
    Read = 0,

    /// <summary>Writing only.</summary>
    Write = 1,

    /// <summary>Both.</summary>
    ReadWrite = 2,
}

/// <summary>A role's access to one key or to a range of keys.</summary>
/// <param name="Access">What it allows.</param>
/// <param name="Key">A key, or +topics/TOPIC, +groups/TOPIC/GROUP, +sagas/DEFINITION, +registers/KEY, +shared/NAME or +queries.</param>
/// <param name="End">The first key after the range. Empty: only <paramref name="Key"/>. One zero byte: all keys from it on.</param>
public sealed record RolePermission(PermittedAccess Access, Bytes Key, Bytes End = default)
{
    /// <summary>A permission for all keys that begin with a prefix, which may be empty.</summary>
    public static RolePermission ForPrefix(PermittedAccess access, Bytes prefix)
    {
        var keys = KeyQuery.Prefix(prefix);
        return new RolePermission(access, keys.From, keys.End);
    }
}
