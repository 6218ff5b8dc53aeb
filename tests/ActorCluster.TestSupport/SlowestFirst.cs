using Xunit;
using Xunit.Abstractions;

namespace ActorCluster.TestSupport;

/// <summary>Starts the slowest collections first, so that a run does not end with one of them and idle cores.</summary>
public sealed class SlowestFirst : ITestCollectionOrderer
{
    private static Dictionary<Guid, double> s_seconds = [];

    public IEnumerable<ITestCollection> OrderTestCollections(IEnumerable<ITestCollection> testCollections) =>
        testCollections.OrderByDescending(collection => s_seconds.GetValueOrDefault(collection.UniqueID));

    /// <summary>xUnit creates the orderer, and does not tell it the classes of a collection.</summary>
    internal static void Weigh(IEnumerable<ITestCase> tests, Dictionary<string, double> secondsOfClass) => s_seconds = tests
        .Select(test => (Collection: test.TestMethod.TestClass.TestCollection.UniqueID, test.TestMethod.TestClass.Class.Name))
        .Distinct()
        .GroupBy(each => each.Collection, each => secondsOfClass.GetValueOrDefault(each.Name))
        .ToDictionary(collection => collection.Key, collection => collection.Sum());
}
