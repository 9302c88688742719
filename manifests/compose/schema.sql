CREATE TABLE IF NOT EXISTS visits (number serial, at timestamptz DEFAULT now());
