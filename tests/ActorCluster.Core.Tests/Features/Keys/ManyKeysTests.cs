using ActorCluster.Core.Kv;
using Xunit;
using static ActorCluster.Core.Tests.Kv.KvTranscript;

namespace ActorCluster.Core.Tests.Kv;

public sealed class ManyKeysTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Counts_and_pages_in_both_directions_are_those_of_a_sorted_set(int seed)
    {
        var (random, store, model) = (new Random(seed), new KvTranscript(), new SortedSet<int>());
        for (var round = 0; round < 200; round++)
        {
            foreach (var key in Enumerable.Range(0, 100).Select(_ => random.Next(20_000)))
            {
                store.Do(Put($"{key:D5}", ""));
                model.Add(key);
            }

            var (first, end) = Range(800);
            var deleted = model.RemoveWhere(key => key >= first && key < end);
            Assert.Matches($@"deleted {deleted}\b", store.Do(Delete($"{first:D5}", $"{end:D5}")));
            if (round == 120)
            {
                Assert.Null(store.Store.Compact(store.Store.Revision));
            }

            (first, end) = Range(9000);
            var (limit, expected) = (random.Next(1, 300), model.Where(key => key >= first && key < end).ToList());
            foreach (var order in new[] { SortOrder.None, SortOrder.Descending })
            {
                var page = store.Store.Read(Get($"{first:D5}", $"{end:D5}", limit: limit) with { SortOrder = order }).Result!;
                Assert.Equal((expected.Count, expected.Count > limit), (page.Count, page.More));
                Assert.Equal(expected.Take(limit).Select(key => $"{key:D5}"), page.KeyValues.Select(pair => Text(pair.Key)));
                expected.Reverse();
            }
        }

        (int, int) Range(int longest)
        {
            var first = random.Next(100, 20_000);
            return (first, first + random.Next(-100, longest));
        }
    }
}
