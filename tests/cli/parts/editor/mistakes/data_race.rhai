let lags = [1, 5];
lags.retain(|lag| lag > lags[0]);
