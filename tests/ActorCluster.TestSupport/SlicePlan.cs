using System.Security.Cryptography;
using System.Text;

namespace ActorCluster.TestSupport;

/// <summary>Divides classes into slices of about equal duration. From the slowest on, each class joins the shortest slice so far.</summary>
public sealed class SlicePlan
{
    private readonly Dictionary<string, int> _sliceOfClass = [];
    private readonly int _slices;

    public SlicePlan(IEnumerable<KeyValuePair<string, double>> seconds, int slices)
    {
        _slices = slices;
        var totals = new double[slices];
        foreach (var (name, duration) in seconds.OrderByDescending(each => each.Value).ThenBy(each => each.Key, StringComparer.Ordinal))
        {
            var shortest = Array.IndexOf(totals, totals.Min());
            totals[shortest] += Math.Max(duration, 0.1);
            _sliceOfClass[name] = shortest + 1;
        }
    }

    /// <summary>The slice, from 1. A class without a recorded duration goes by its name's hash, so it moves no other class.</summary>
    public int SliceOf(string className) => _sliceOfClass.TryGetValue(className, out var slice)
        ? slice
        : (BitConverter.ToUInt16(SHA256.HashData(Encoding.UTF8.GetBytes(className))) % _slices) + 1;
}
