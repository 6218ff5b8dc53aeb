using ActorCluster.Core.Kv;

namespace ActorCluster.Core.Auth;

/// <summary>What all roles of one user allow together. With [a, c) from one role and [c, e) from another, the user has [b, d).</summary>
internal sealed class Grants
{
    private static readonly Comparer<KeyRange> ByKey =
        Comparer<KeyRange>.Create((left, right) => left.Key.Span.SequenceCompareTo(right.Key.Span));

    /// <summary>A permission within this range is meant for named spaces, and not for keys with such names.</summary>
    private static readonly KeyRange OfSpaces = KeyRange.Prefix("+spaces/"u8.ToArray());

    private static readonly KeyRange OfManagement = KeyRange.Prefix("+manage/"u8.ToArray());

    private readonly List<KeyRange> _managed;
    private readonly List<KeyRange> _named;
    private readonly List<KeyRange> _readable;
    private readonly List<KeyRange> _writable;

    public Grants(AuthState state, AuthUser user)
    {
        var permissions = user.Roles.SelectMany(role => state.Roles.TryGetValue(role, out var held) ? held : []).ToList();
        IsRoot = user.Roles.Contains(AuthState.Root);
        _named = Merge(permissions);
        permissions.RemoveAll(permission => LiesWithin(permission.Keys, OfSpaces));
        _readable = Merge(permissions.Where(permission => permission.Access != KeyAccess.Write));
        _writable = Merge(permissions.Where(permission => permission.Access != KeyAccess.Read));
        _managed = Merge(permissions.Where(permission => permission.Access != KeyAccess.Read && LiesWithin(permission.Keys, OfManagement)));
    }

    public bool IsRoot { get; }

    internal bool IsEmpty => !IsRoot && _readable.Count == 0 && _writable.Count == 0;

    /// <summary>Whether the user has the administrator's role of the named space that these grants are for.</summary>
    internal bool AdministersSpace { get; init; }

    /// <summary>Whether the user may compact, manage topics and groups, and take backups.</summary>
    internal bool IsAdministrator => IsRoot || AdministersSpace;

    /// <summary>The ranges that the user's permissions allow reading, in order. Root needs none.</summary>
    internal IReadOnlyList<KeyRange> Readable => _readable;

    internal bool NamesSpaces => Touch(OfSpaces);

    /// <summary>Whether the access is allowed to every key that the range can hold.</summary>
    public bool Allow(KeyAccess access, KeyRange keys) =>
        IsRoot || ((access == KeyAccess.Write || Cover(_readable, keys)) && (access == KeyAccess.Read || Cover(_writable, keys)));

    /// <summary>Whether these allow everything that the others do.</summary>
    public bool Include(Grants others) => IsRoot || (!others.IsRoot && (AdministersSpace || !others.AdministersSpace)
        && others._readable.All(keys => Cover(_readable, keys)) && others._writable.All(keys => Cover(_writable, keys))
        && others._managed.All(AllowManaging));

    /// <summary>A permission that is wider than <c>+manage/</c> does not count: one for all keys must not delete topics.</summary>
    internal bool AllowManaging(KeyRange name) => IsAdministrator || Cover(_managed, name);

    internal static bool LiesWithin(KeyRange inner, KeyRange outer) =>
        outer.Contains(inner.Key.Span) && (inner.IsSingle || EndsWithin(inner, outer));

    /// <summary>Whether any permission, also one for a named space, has a key of the range.</summary>
    internal bool Touch(KeyRange keys)
    {
        var found = _named.BinarySearch(keys, ByKey);
        var next = found >= 0 ? found : ~found;
        return (next < _named.Count && keys.Contains(_named[next].Key.Span)) || (next > 0 && _named[next - 1].Contains(keys.Key.Span));
    }

    /// <summary>Sorted ranges with gaps between them. A single key becomes the range up to its successor.</summary>
    private static List<KeyRange> Merge(IEnumerable<KeyPermission> permissions)
    {
        List<KeyRange> merged = [];
        foreach (var keys in permissions.Select(permission => permission.Keys).Order(ByKey))
        {
            var next = keys.IsSingle ? new KeyRange(keys.Key, (byte[])[.. keys.Key.Span, 0]) : keys;
            if (merged is not [.., var last] || !Reaches(last, next.Key.Span))
            {
                merged.Add(next);
            }
            else if (!EndsWithin(next, last))
            {
                merged[^1] = last with { End = next.End };
            }
        }

        return merged;
    }

    private static bool Cover(List<KeyRange> ranges, KeyRange keys)
    {
        var found = ranges.BinarySearch(keys, ByKey);
        var at = found >= 0 ? found : ~found - 1;
        return at >= 0 && ranges[at].Contains(keys.Key.Span) && (keys.IsSingle || EndsWithin(keys, ranges[at]));
    }

    /// <summary>Whether some key in a range may be read.</summary>
    internal bool AllowReadingAny(KeyRange keys) =>
        IsRoot || _readable.Exists(held => keys.Contains(held.Key.Span) || held.Contains(keys.Key.Span));

    private static bool EndsWithin(KeyRange inner, KeyRange outer) =>
        inner.IsOpenEnded ? outer.IsOpenEnded : Reaches(outer, inner.End.Span);

    private static bool Reaches(KeyRange range, ReadOnlySpan<byte> key) => range.IsOpenEnded || key.SequenceCompareTo(range.End.Span) <= 0;
}
