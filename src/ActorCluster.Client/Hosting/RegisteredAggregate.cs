namespace ActorCluster.Client.Hosting;

/// <summary>One call of <c>AddAggregate</c> in a host, for an aggregate with declared events.</summary>
/// <param name="Topic">Its topic.</param>
/// <param name="Class">The aggregate.</param>
/// <param name="DescribePassedOver">Gives a line for each declared event that it neither takes nor ignores.</param>
internal sealed record RegisteredAggregate(string Topic, Type Class, Func<IEnumerable<string>> DescribePassedOver);
