namespace ActorCluster.Core.Events.Chunks;

internal static class OrderedLists
{
    /// <summary>Searches a list whose values ascend. Returns its length if all values are lower.</summary>
    public static int FirstIndexWith<T>(this IReadOnlyList<T> items, long atLeast, Func<T, long> valueOf)
    {
        var low = 0;
        for (var high = items.Count; low < high;)
        {
            var middle = (low + high) / 2;
            if (valueOf(items[middle]) < atLeast)
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        return low;
    }
}
